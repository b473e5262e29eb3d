package options

import (
	"cmp"
	"net"
	"net/url"
	"strconv"
)

// CruiseControl describes the Cruise Control server that changes replication factors in topic-only mode, where Sluice runs in
// place of Strimzi's topic operator.
type CruiseControl struct {
	// URL is empty if Cruise Control is not enabled.
	URL       string
	RackAware bool
	// CAFile is set only if Cruise Control uses TLS. UsernameFile and PasswordFile are set only if it requires
	// authentication.
	CAFile, UsernameFile, PasswordFile string
}

// readCruiseControl reads the STRIMZI_CRUISE_CONTROL_ environment variables. It reads all of them even if Cruise Control is
// disabled, so that none is reported as an unknown variable.
func (s *strimziEnv) readCruiseControl() CruiseControl {
	const prefix = "STRIMZI_CRUISE_CONTROL_"
	c := CruiseControl{
		RackAware:    s.isTrue(prefix + "RACK_ENABLED"),
		CAFile:       cmp.Or(s.value(prefix+"CRT_FILE_PATH"), "/etc/cluster-ca-certs/ca.crt"),
		UsernameFile: cmp.Or(s.value(prefix+"API_USER_PATH"), "/etc/eto-cc-api/topic-operator.apiAdminName"),
		PasswordFile: cmp.Or(s.value(prefix+"API_PASS_PATH"), "/etc/eto-cc-api/topic-operator.apiAdminPassword"),
	}
	host, port, scheme := cmp.Or(s.value(prefix+"HOSTNAME"), "localhost"), cmp.Or(s.value(prefix+"PORT"), "9090"), "https"
	if !s.isTrue(prefix + "SSL_ENABLED") {
		scheme, c.CAFile = "http", ""
	}
	if !s.isTrue(prefix + "AUTH_ENABLED") {
		c.UsernameFile, c.PasswordFile = "", ""
	}
	if !s.isTrue(prefix + "ENABLED") {
		return CruiseControl{}
	}
	c.URL = scheme + "://" + net.JoinHostPort(host, port)
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
		s.reportInvalid(prefix+"PORT", "must be a number from 1 to 65535")
	} else if u, err := url.Parse(c.URL); err != nil || u.Hostname() != host {
		s.reportInvalid(prefix+"HOSTNAME", "must be a host name or an IP address, without a scheme or a port")
	}
	return c
}
