// The pages work without this script, which mainly updates them without a reload.
"use strict";
const page = document.body.dataset, lost = document.getElementById("lost"), print = document.getElementById("print");
// The session's cookie is valid only under its base path. Local storage belongs to this port alone, so it can lead a bookmark there.
const base = location.pathname.match(/^\/s\/\w+/)?.[0];
try {
  if (base && document.querySelector(".bar nav")) localStorage.base = base;
  else if (!base && localStorage.base && !location.pathname.startsWith("/enter/")) location.replace(localStorage.base + location.pathname + location.search + location.hash);
} catch {
  // The browser forbids local storage.
}
if (print) {
  print.hidden = false;
  print.addEventListener("click", () => window.print());
}
for (const field of document.querySelectorAll(".fields input")) field.addEventListener("input", () => { document.getElementById("other").checked = true; });
function markStrip() {
  const shown = document.querySelector(".pane:target") ?? document.querySelector(".pane.open");
  for (const tab of document.querySelectorAll(".tabs a")) tab.ariaCurrent = tab.hash === "#" + shown.id ? "true" : null;
}
addEventListener("hashchange", markStrip);
addEventListener("load", markStrip);
async function renew() {
  try {
    const answer = await fetch(page.renew);
    if (answer.status === 403) return location.replace("/"); // another browser has signed in
    if (!answer.ok) throw new Error(answer.status);
    const now = new DOMParser().parseFromString(await answer.text(), "text/html");
    for (const part of now.querySelectorAll(".live")) {
      const old = document.getElementById(part.id);
      if (old.innerHTML !== part.innerHTML && !old.contains(document.activeElement)) old.innerHTML = part.innerHTML;
    }
    document.title = now.title;
    page.every = now.body.dataset.every ?? "";
    lost.textContent = "";
  } catch {
    lost.textContent = "The dashboard is not responding. Check that statnet dashboard is still running.";
  }
  follow();
}
function follow() {
  if (page.renew && page.every) setTimeout(renew, page.every * 1000);
}
follow();
