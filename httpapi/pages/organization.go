package pages

import "slices"

// OrganizationPages are the pages about one organization, as the menu has them.
var OrganizationPages = slices.Concat(
	overviewPages,
	peoplePages,
	teamPages,
	groupPages,
	mappingPages,
	restorePages,
	recoveryPages,
	signInPages,
	domainPages,
	directorySyncPages,
	logPages,
	settingsPages,
	attributePages,
	brandPages,
	keyPages,
	webhookPages,
	movePages,
)
