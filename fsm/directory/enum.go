package directory

// enumName returns names[value], or "unknown" if value has no name.
func enumName[T ~uint8](value T, names []string) string {
	if int(value) < len(names) && names[value] != "" {
		return names[value]
	}
	return "unknown"
}
