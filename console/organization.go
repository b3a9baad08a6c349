package console

// OrganizationPages lists the pages of an organization, in menu order.
var OrganizationPages = withSearchPage(
	overviewPages,
	setupPages,
	peoplePages,
	holdPages,
	teamPages,
	groupPages,
	mappingPages,
	restorePages,
	signInPages,
	domainPages,
	directorySyncPages,
	logPages,
	settingsPages,
	attributePages,
	keyPages,
	webhookPages,
	brandPages,
	movePages,
	recoveryPages,
	[]Page{ExportPage},
)
