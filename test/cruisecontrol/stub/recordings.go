package stub

import (
	"embed"
	"encoding/json"
	"io/fs"
	"net/http"
	"path"
	"strings"
	"sync"
)

//go:embed recordings/*.json
var files embed.FS

// Recording is a request to a real Cruise Control (its main branch of August 2026, with Kafka 4.3), and
// its answer. Long parts are replaced by "(left out)", and lists are cut to four entries.
type Recording struct {
	Request struct {
		Method, Path string
		Headers      map[string]string
		Body         json.RawMessage
	}
	Response struct {
		Status  int
		Headers map[string]string
		Body    json.RawMessage
	}
}

// Recordings returns all recordings, by file name.
var Recordings = sync.OnceValue(func() map[string]Recording {
	all := map[string]Recording{}
	names, _ := fs.Glob(files, "recordings/*.json")
	for _, name := range names {
		var r Recording
		data, _ := files.ReadFile(name)
		if err := json.Unmarshal(data, &r); err != nil {
			panic(name + ": " + err.Error()) // the files are constant
		}
		all[strings.TrimSuffix(path.Base(name), ".json")] = r
	}
	return all
})

// ServeHTTP answers as recorded.
func (r Recording) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	for name, value := range r.Response.Headers {
		w.Header().Set(name, value)
	}
	w.WriteHeader(r.Response.Status)
	body := string(r.Response.Body)
	_ = json.Unmarshal(r.Response.Body, &body) // HTML is recorded as a string
	_, _ = w.Write([]byte(body))
}

type object = map[string]any

// answer is what the server sends.
type answer struct {
	status int
	body   object
	task   string
}

// recorded returns a copy of a recorded answer.
func recorded(name string) answer {
	r := Recordings()[name]
	a := answer{status: r.Response.Status}
	if err := json.Unmarshal(r.Response.Body, &a.body); err != nil {
		panic("there is no recording " + name + " with JSON")
	}
	return a
}

// changed returns a recorded object with some values replaced, so that the stub cannot invent a field.
func changed(of any, values object) object {
	o, _ := of.(object)
	for name, value := range values {
		if _, there := o[name]; !there {
			panic("the recording has no field " + name)
		}
		o[name] = value
	}
	return o
}

// first returns the first entry of a recorded list.
func first(of any, name string) any {
	o, _ := of.(object)
	list, _ := o[name].([]any)
	return list[0]
}

func failure(message string) answer {
	return answer{status: http.StatusInternalServerError, body: object{"errorMessage": message}}
}
