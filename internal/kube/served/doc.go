// Package served finds out which kinds the API server serves, and which fields they have. CRDs may be installed after the
// operator has started. The fields come from the API server's OpenAPI documents, which the role system:discovery lets every
// authenticated account read.
package served
