package v1

// ReasonInvalidResource is the name that this constant had in earlier releases.
//
// Deprecated: Use ReasonInvalidResourceException.
const ReasonInvalidResource = ReasonInvalidResourceException
