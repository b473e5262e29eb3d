package kafka

import (
	"errors"
	"fmt"
	"reflect"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// encodedConfigs is an answer with every field of the protocol, as kmsg writes it in a version.
func encodedConfigs(version int16) []byte {
	type option = kmsg.DescribeConfigsResponseResourceConfig
	var tags kmsg.Tags
	tags.Set(7, []byte("of a later version"))
	return (&kmsg.DescribeConfigsResponse{Version: version, ThrottleMillis: 12, UnknownTags: tags, Resources: []kmsg.DescribeConfigsResponseResource{
		{ResourceName: "secret", ErrorCode: kerr.TopicAuthorizationFailed.Code, ErrorMessage: new("not for you")},
		{ResourceName: "orders", UnknownTags: tags, Configs: []option{
			{Name: "segment.ms", Value: new("5"), Source: kmsg.ConfigSourceDefaultConfig, IsDefault: true, ConfigType: kmsg.ConfigTypeLong},
			{
				Name: "retention.ms", Value: new("1000"), Source: kmsg.ConfigSourceDynamicTopicConfig, ConfigType: kmsg.ConfigTypeLong,
				Documentation: new("how long"), UnknownTags: tags,
				ConfigSynonyms: []kmsg.DescribeConfigsResponseResourceConfigConfigSynonym{
					{Name: "log.retention.ms", Value: new("1"), UnknownTags: tags}, {Name: "log.retention.hours"},
				},
			},
			{Name: "password", Value: new("leaked"), IsSensitive: true, Source: kmsg.ConfigSourceDynamicTopicConfig, ConfigType: kmsg.ConfigTypePassword},
			{Name: minInSync, ReadOnly: true, Source: kmsg.ConfigSourceStaticBrokerConfig, ConfigType: kmsg.ConfigTypeInt},
		}},
	}}).AppendTo(nil)
}

func readConfigs(version int16, raw []byte, keep ...string) (map[string]TopicConfig, error) {
	a := configsRequest{DescribeConfigsRequest: &kmsg.DescribeConfigsRequest{Version: version}, keep: newConfigFilter(keep)}.ResponseKind()
	err := a.ReadFrom(raw)
	return a.(*configsAnswer).topics, err
}

func TestTopicConfigsAreDecodedInEveryProtocolVersion(t *testing.T) {
	for version := range kmsg.NewPtrDescribeConfigsRequest().MaxVersion() + 1 {
		t.Run(fmt.Sprint(version), func(t *testing.T) {
			if version > lastConfigsVersion {
				t.Fatal("kmsg has a newer version: compare configsAnswer with it, and raise lastConfigsVersion")
			}
			want := map[string]ConfigEntry{
				"segment.ms":   {Value: "5", Type: ConfigTypeLong},
				"retention.ms": {Value: "1000", Type: ConfigTypeLong, Dynamic: true},
				"password":     {Type: ConfigTypePassword, Dynamic: true, Sensitive: true},
				minInSync:      {Type: ConfigTypeInt, ReadOnly: true},
			}
			for name, e := range want {
				if e.Dynamic = e.Dynamic && version >= 1; version < 3 {
					e.Type = ConfigTypeUnknown
				}
				want[name] = e
			}
			got, err := readConfigs(version, encodedConfigs(version))
			if diff := cmp.Diff(want, got["orders"].Entries); err != nil || diff != "" {
				t.Errorf("%v (-want +got):\n%s", err, diff)
			}
			if e, ok := errors.AsType[*Error](got["secret"].Err); !ok || !errors.Is(e, ErrAuthorization) || e.Message != "not for you" {
				t.Errorf("the refused topic: %v", got["secret"].Err)
			}
		})
	}
}

func TestInheritedTopicConfigIsDroppedUnlessTheCallerAsksForIt(t *testing.T) {
	got, err := readConfigs(lastConfigsVersion, encodedConfigs(lastConfigsVersion), minInSync)
	entries := got["orders"].Entries
	if _, kept := entries["segment.ms"]; err != nil || kept || len(entries) != 3 {
		t.Errorf("%v, %v: want all but segment.ms", entries, err)
	}
}

func TestTwoTopicsShareOneMapOnlyWhenTheirConfigsAreIdentical(t *testing.T) {
	type option = kmsg.DescribeConfigsResponseResourceConfig
	own := kmsg.ConfigSourceDynamicTopicConfig
	answer := kmsg.DescribeConfigsResponse{Version: lastConfigsVersion}
	for i, o := range []option{
		{Name: minInSync, Value: new("2"), Source: own},
		{Name: minInSync, Value: new("1"), Source: own},
		{Name: minInSync, Value: new("2")},
		{Name: minInSync, Value: new("2"), Source: own},
	} {
		answer.Resources = append(answer.Resources, kmsg.DescribeConfigsResponseResource{ResourceName: fmt.Sprint(i), Configs: []option{o}})
	}
	got, err := readConfigs(answer.Version, answer.AppendTo(nil), minInSync)
	for i, want := range []ConfigEntry{{Value: "2", Dynamic: true}, {Value: "1", Dynamic: true}, {Value: "2"}, {Value: "2", Dynamic: true}} {
		if have := got[fmt.Sprint(i)].Entries[minInSync]; err != nil || have != want {
			t.Errorf("topic %d has %+v, %v; want %+v", i, have, err, want)
		}
	}
	if reflect.ValueOf(got["0"].Entries).Pointer() != reflect.ValueOf(got["3"].Entries).Pointer() {
		t.Error("the same options are held twice")
	}
}

// FuzzConfigsAnswer checks that configsAnswer decodes the same topics and configs as kmsg, and that no input crashes it.
func FuzzConfigsAnswer(f *testing.F) {
	for version := range int16(lastConfigsVersion + 1) {
		f.Add(uint8(version), encodedConfigs(version))
	}
	f.Fuzz(func(t *testing.T, version uint8, raw []byte) {
		theirs := kmsg.DescribeConfigsResponse{Version: int16(version % (lastConfigsVersion + 1))}
		ours, err := readConfigs(theirs.Version, raw)
		if theirs.ReadFrom(raw) != nil {
			return
		}
		last := map[string]kmsg.DescribeConfigsResponseResource{}
		for _, r := range theirs.Resources {
			last[r.ResourceName] = r
		}
		if err != nil || len(ours) != len(last) {
			t.Fatalf("%d topics, %v; kmsg reads %d", len(ours), err, len(last))
		}
		for name, r := range last {
			for _, c := range r.Configs {
				if _, read := ours[name].Entries[c.Name]; read != (r.ErrorCode == 0) {
					t.Errorf("option %q of %q with the error %d: read is %t", c.Name, name, r.ErrorCode, read)
				}
			}
		}
	})
}

func TestTruncatedDescribeConfigsResponseIsAnError(t *testing.T) {
	for version := range int16(lastConfigsVersion + 1) {
		raw := encodedConfigs(version)
		for end := range raw {
			if _, err := readConfigs(version, raw[:end]); err == nil {
				t.Errorf("version %d: %d of %d bytes are read without an error", version, end, len(raw))
			}
		}
	}
}
