// Package served finds out which kinds the API server serves, and which fields they have. Both can change while the operator
// runs, because CRDs may be installed at any time. The fields come from the API server's OpenAPI documents, which the role
// system:discovery lets every authenticated account read.
package served
