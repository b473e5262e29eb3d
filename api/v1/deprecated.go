package v1

// ReasonInvalidResource is the name that ReasonInvalidResourceException had in earlier releases.
//
// Deprecated: Use ReasonInvalidResourceException.
const ReasonInvalidResource = ReasonInvalidResourceException
