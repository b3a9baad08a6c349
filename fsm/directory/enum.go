package directory

// nameOf returns the name of a constant from a list of names by value.
func nameOf[T ~uint8](value T, names []string) string {
	if int(value) < len(names) && names[value] != "" {
		return names[value]
	}
	return "unknown"
}
