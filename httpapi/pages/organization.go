package pages

import "slices"

// OfOrganization are the pages about one organization, as the menu has them.
var OfOrganization = slices.Concat(
	overviewPages,
	peoplePages,
	teamPages,
	groupPages,
	rulePages,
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
