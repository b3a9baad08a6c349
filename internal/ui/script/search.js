// Shows the search page's results in a dialog, as a combobox. Without this script, the control is a link to that page.
// It is served at the end of console.js, which a user's own pages load too. They have no search.
if (document.getElementById("search-control")) {
	const control = document.getElementById("search-control");
	const dialog = document.getElementById("search-template").content.firstElementChild;
	const [field, list, status] = ["input", '[role="listbox"]', '[role="status"]'].map((selector) => dialog.querySelector(selector));
	const typingPause = 120; // milliseconds

	const pageURL = () => `${control.href}?${new URLSearchParams({ search: field.value })}`;
	const options = () => [...list.querySelectorAll('[role="option"]')];
	const selected = () => list.querySelector('[aria-selected="true"]');

	const select = (option) => {
		selected()?.setAttribute("aria-selected", "false");
		if (!option) return field.removeAttribute("aria-activedescendant");
		option.setAttribute("aria-selected", "true");
		field.setAttribute("aria-activedescendant", option.id);
	};

	const toGroup = (section, number) => {
		const heading = Object.assign(document.createElement("div"), {
			className: "search-heading", id: `search-group-${number}`, role: "presentation", textContent: section.querySelector("h2").textContent,
		});
		const links = [...section.querySelectorAll("a")];
		links.forEach((link, i) => Object.assign(link, { id: `search-option-${number}-${i}`, role: "option", tabIndex: -1 }));
		const group = Object.assign(document.createElement("div"), { role: "group" });
		group.setAttribute("aria-labelledby", heading.id);
		group.append(heading, ...links);
		return group;
	};

	// The argument is the page's element with the results, or null if the search failed.
	const show = (results) => {
		const groups = [...(results?.querySelectorAll("section") ?? [])].map(toGroup);
		list.replaceChildren(...groups);
		list.hidden = !groups.length;
		list.scrollTop = 0;
		field.setAttribute("aria-expanded", String(!list.hidden));
		status.textContent = status.dataset[!results ? "failed" : list.hidden ? "empty" : "found"];
		select(options()[0]);
	};

	let timer, request;
	let isCurrent = false; // whether the options belong to the text in the field

	const cancel = () => {
		clearTimeout(timer);
		request?.abort();
		isCurrent = false;
	};

	// Resolves to false if the search was canceled before its results arrived.
	const search = async () => {
		cancel();
		const { signal } = (request = new AbortController());
		let results = null;
		try {
			const response = await fetch(pageURL(), { headers: { Accept: "text/html" }, signal });
			if (response.ok) results = new DOMParser().parseFromString(await response.text(), "text/html").getElementById("search-results");
		} catch {
			// The dialog offers the search page, which can explain the failure.
		}
		if (signal.aborted) return false;
		show(results);
		return (isCurrent = true);
	};

	// A fast typist presses Enter before the results arrive, and must not open a result of the previous text.
	const openSelected = async () => {
		if (!isCurrent && !(await search())) return;
		if (selected()) selected().click();
		else location.assign(pageURL());
	};

	const openDialog = () => {
		if (!dialog.isConnected) document.body.append(dialog);
		dialog.showModal();
		field.select();
		search();
	};

	field.addEventListener("input", () => {
		cancel();
		timer = setTimeout(search, typingPause);
	});

	field.addEventListener("keydown", (event) => {
		const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
		if (event.isComposing || (!step && event.key !== "Enter")) return;
		event.preventDefault();
		if (!step) return openSelected();
		const all = options();
		select(all.at((all.indexOf(selected()) + step) % all.length));
		selected()?.scrollIntoView({ block: "nearest" });
	});

	list.addEventListener("pointermove", ({ target }) => select(target.closest('[role="option"]') ?? selected()));
	dialog.addEventListener("close", () => dialog.open || cancel());
	dialog.addEventListener("click", ({ target }) => {
		if (target === dialog || target.closest("button, a")) dialog.close(); // A click on the backdrop targets the dialog.
	});

	control.addEventListener("click", (event) => {
		if (event.ctrlKey || event.metaKey || event.shiftKey) return;
		event.preventDefault();
		openDialog();
	});

	// Some keyboard layouts need Shift or AltGr for the slash.
	document.addEventListener("keydown", (event) => {
		const isCommand = (event.ctrlKey || event.metaKey || event.altKey) && !event.getModifierState("AltGraph");
		const isTyping = event.target.matches('textarea, select, input:not([type="checkbox"], [type="radio"])');
		if (event.key !== "/" || isCommand || isTyping || document.querySelector("dialog[open]")) return;
		event.preventDefault();
		openDialog();
	});

	control.setAttribute("aria-haspopup", "dialog");
	control.setAttribute("aria-keyshortcuts", "/");
	control.querySelector("kbd").hidden = false;
}
