// Progressive enhancements for the console. Every page and form works without this script.
"use strict";

// Times are shown in the browser's time zone, with UTC in the tooltip.
const numbers = new Intl.NumberFormat(document.documentElement.lang, { maximumFractionDigits: 0 });
const zoned = new Intl.DateTimeFormat(document.documentElement.lang, { dateStyle: "medium", timeStyle: "short" });

// A figure with data-plot="N" plots the growth rate of N as the page refreshes.
const counts = [];

const plot = (figure) => {
	counts.push({ at: Date.now(), count: Number(figure.dataset.plot) });
	if (counts.length > 100) counts.shift();
	const rates = counts.slice(1).map((now, i) => (1000 * (now.count - counts[i].count)) / (now.at - counts[i].at));
	if (!rates.length) return;
	const most = Math.max(...rates, 1);
	const points = rates.map((rate, i) => `${(300 * i) / Math.max(rates.length - 1, 1)},${38 - (36 * rate) / most}`);
	figure.querySelector("polyline").setAttribute("points", points.join(" "));
	figure.querySelector("strong").textContent = numbers.format(rates.at(-1));
	figure.hidden = false;
};

// Destructive actions ask for confirmation, unless the page is a confirmation page or requires the user to enter a number.
document.addEventListener("submit", (event) => {
	const { submitter: button, target: form } = event;
	if (form.elements.sure || form.elements.losing || !button?.matches('.danger, [value^="revoke"], [value^="delete"], [value="take"]')) return;
	if (!confirm(`${button.getAttribute("aria-label") || button.textContent.trim()}?`)) return event.preventDefault();
	form.addEventListener("formdata", ({ formData }) => formData.set("sure", "true"), { once: true });
});

const enhance = (root) => {
	for (const figure of root.querySelectorAll("[data-plot]")) plot(figure);
	for (const time of root.querySelectorAll("time[datetime]")) {
		time.title = time.textContent;
		time.textContent = zoned.format(new Date(time.dateTime));
	}
	for (const button of root.querySelectorAll("[data-print]")) {
		button.hidden = false;
		button.addEventListener("click", () => print());
	}
	for (const button of root.querySelectorAll("[data-copy]")) {
		button.hidden = false;
		button.addEventListener("click", async () => {
			await navigator.clipboard.writeText(button.dataset.copy);
			button.classList.add("copied");
			setTimeout(() => button.classList.remove("copied"), 2000);
		});
	}
};

// An element with an ID and data-live="5" is refreshed every 5 seconds, while the page is visible and the element has no focus.
const keepLive = (id, seconds) =>
	setTimeout(async () => {
		const element = document.getElementById(id);
		if (!document.hidden && !element.contains(document.activeElement)) {
			let fresh;
			try {
				const answer = await fetch(location.href, { headers: { Accept: "text/html" } });
				fresh = answer.ok && new DOMParser().parseFromString(await answer.text(), "text/html").getElementById(id);
			} catch {
				// The node may be briefly unavailable. The next refresh retries.
			}
			document.getElementById("stale").hidden = Boolean(fresh);
			if (fresh) {
				enhance(fresh);
				element.replaceWith(fresh);
				if (!fresh.dataset.live) return;
			}
		}
		keepLive(id, seconds);
	}, seconds * 1000);

enhance(document);
document.querySelector(".menu [aria-current]")?.scrollIntoView({ block: "nearest", inline: "center" });
for (const element of document.querySelectorAll("[data-live]")) keepLive(element.id, Number(element.dataset.live));

// The browser's validation errors are all shown next to their fields, like those from the server.
const faultId = (field) => `wrong-${[...document.forms].indexOf(field.form)}-${field.name}`;

const forgive = (field) => {
	document.getElementById(faultId(field))?.remove();
	field.removeAttribute("aria-invalid");
};

document.addEventListener("invalid", (event) => {
	event.preventDefault();
	const field = event.target;
	forgive(field);
	const fault = Object.assign(document.createElement("span"), { className: "fault", id: faultId(field), textContent: field.validationMessage });
	(field.closest("label") ?? field).after(fault);
	field.setAttribute("aria-invalid", "true");
	field.setAttribute("aria-describedby", fault.id);
	for (let fold = field.closest("details"); fold; fold = fold.parentElement.closest("details")) fold.open = true;
	if (field.form.querySelector(":invalid:not(fieldset)") === field) field.focus();
}, true);

document.addEventListener("input", ({ target: field }) => {
	if (field.form && document.getElementById(faultId(field)) && field.validity.valid) forgive(field);
});

// Submitting a form preserves the input in the page's other forms. Secrets are never stored.
const place = `typed ${location.pathname}`;
const forms = () => [...document.querySelectorAll('main form[method="post"]')];
const fields = (form) => [...form.elements].filter((field) => field.name && !/^(hidden|password|submit|button)$/.test(field.type));
const isFirst = (field) => {
	if (field.options) return field.selectedIndex === Math.max([...field.options].findIndex((option) => option.defaultSelected), 0);
	return field.value === field.defaultValue && field.checked === field.defaultChecked;
};

// A form is identified by the names of its fields and the values of its hidden fields.
const nameOf = (form) =>
	[...form.elements].map((field) => (field.type !== "hidden" ? field.name : field.name.startsWith("_") ? "" : `${field.name}=${field.value}`)).join();

document.addEventListener("submit", (event) => {
	if (event.defaultPrevented || event.target.method !== "post") return;
	const typed = forms().flatMap((form) => {
		const rows = fields(form).map((field, i) => [i, field.value, field.checked, isFirst(field)]).filter((row) => !row[3]);
		return form === event.target || !rows.length ? [] : [[nameOf(form), rows]];
	});
	if (typed.length) sessionStorage.setItem(place, JSON.stringify(typed));
});

for (const [name, rows] of JSON.parse(sessionStorage.getItem(place) ?? "[]")) {
	const form = forms().find((one) => nameOf(one) === name);
	for (const [i, value, checked] of form ? rows : []) {
		const field = fields(form)[i];
		if ("checkbox radio".includes(field.type)) field.checked = checked;
		else field.value = value;
	}
}
sessionStorage.removeItem(place);

// A datalist with data-find="teams" holds only the first options. More are fetched from that page as the user types.
const find = async (list, typed) => {
	try {
		const answer = await fetch(`${list.dataset.find}?search=${encodeURIComponent(typed)}`);
		const page = new DOMParser().parseFromString(await answer.text(), "text/html");
		const known = new Set([...list.options].map((option) => option.value));
		for (const row of page.querySelectorAll("[data-choice]")) {
			const wanted = !list.dataset.source || row.dataset.source === list.dataset.source;
			if (wanted && !known.has(row.dataset.choice)) list.append(new Option(row.querySelector("a, strong").textContent, row.dataset.choice));
		}
	} catch {
		// The user can still type the full name.
	}
};

let soon;
document.addEventListener("input", ({ target: field }) => {
	const list = field.list;
	if (!list?.dataset.find || !list.querySelector('[value="…"]')) return;
	if (field.value === "…") field.value = "";
	clearTimeout(soon);
	if (field.value) soon = setTimeout(() => find(list, field.value), 250);
});
