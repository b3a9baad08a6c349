package pages

import "slices"

// OrganizationPages lists the pages of an organization, in menu order.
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
