// Package served finds out which kinds the API server serves, whose CRDs may be installed after the
// operator has started, and which fields it knows of them. The fields are in its OpenAPI documents,
// which every authenticated account may read, by the role system:discovery.
package served
