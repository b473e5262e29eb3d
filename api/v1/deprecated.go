package v1

// ReasonInvalidResource is the name that earlier releases have.
//
// Deprecated: Use ReasonInvalidResourceException.
const ReasonInvalidResource = ReasonInvalidResourceException
