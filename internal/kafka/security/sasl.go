package security

import (
	"slices"
	"strings"
)

// These keys hold the SASL mechanism and credentials.
const (
	KeySASLMechanism = "sasl.mechanism"
	KeyUsername      = "username"
	KeyPassword      = "password"
	KeyJAAS          = "sasl.jaas.config"
)

// sasl reads the SASL settings. It returns nil if the data has none.
func (r *reader) sasl() *SASL {
	s := SASL{}
	var nameFrom, passwordFrom, password string
	s.Username, nameFrom = r.setting(KeyUsername, "", "username")
	password, passwordFrom = r.setting(KeyPassword, "", "password")
	s.Password = Secret(password)
	oauth := r.oauth()
	s.Mechanism = r.mechanism(oauth != nil, s.Username != "" || s.Password != "")
	switch s.Mechanism {
	case "":
		return nil
	case MechanismOAuthBearer:
		s.Username, s.Password, s.OAuth = "", "", oauth
		r.checkOAuth(oauth)
		return &s
	case MechanismAWSMSKIAM:
		if s.Username == "" && s.Password == "" {
			return &s
		}
	}
	if oauth != nil {
		r.fault(KeySASLMechanism, "is not %s, but there are keys of OAuth", MechanismOAuthBearer)
	}
	if s.Username == "" {
		r.fault(nameFrom, "is missing: the user to log in as with %s", s.Mechanism)
	}
	if s.Password == "" {
		r.fault(passwordFrom, "is missing: %s needs it", s.Mechanism)
	}
	return &s
}

// mechanism returns the configured mechanism, or else the mechanism that the other keys imply. It is empty if no key
// configures SASL. oauth and user say whether the data has OAuth settings, and a user name or password.
func (r *reader) mechanism(oauth, user bool) string {
	of := moduleMechanisms[r.jaas.module]
	given := r.text(KeySASLMechanism)
	if given == "" {
		switch {
		case r.wrong[KeySASLMechanism] != "" || r.wrong[KeyJAAS] != "":
		case len(of) > 0:
			return of[0]
		case oauth:
			return MechanismOAuthBearer
		case user:
			r.fault(KeySASLMechanism, "is missing: a user and a password can be used with %s", strings.Join(Mechanisms[:3], ", "))
		}
		return ""
	}
	i := slices.IndexFunc(Mechanisms, func(m string) bool { return strings.EqualFold(m, given) })
	if i < 0 {
		r.fault(KeySASLMechanism, "must be one of %s", strings.Join(Mechanisms, ", "))
		return ""
	}
	if len(of) > 0 && !slices.Contains(of, Mechanisms[i]) {
		r.fault(KeyJAAS, "has the login module of another mechanism than %s", KeySASLMechanism)
	}
	return Mechanisms[i]
}
