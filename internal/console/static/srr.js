// Keeps a page live: times become "9 min ago", and updates from the server
// replace parts of the page. Pages work without this.

const main = document.getElementById("main");
const mark = document.getElementById("live");
const at = document.getElementById("at");

const words = [[60, "s", 1], [3600, "min", 60], [172800, "h", 3600], [Infinity, "d", 86400]];

function span(seconds) {
  const s = Math.max(0, Math.abs(seconds));
  const [, unit, size] = words.find(([limit]) => s < limit);
  return Math.floor(s / size) + " " + unit;
}

// The server's clock, as estimated from the page.
const skew = new Date(at.dateTime) - Date.now();

function tell(time) {
  const moment = new Date(time.dateTime);
  if (Number.isNaN(moment.valueOf())) return;
  const seconds = (Date.now() + skew - moment) / 1000;
  if ("age" in time.dataset) {
    time.textContent = Math.max(0, Math.floor(seconds)) + " s";
    return;
  }
  if (!time.title) time.title = moment.toLocaleString() + " (" + moment.toISOString() + ")";
  if ("clock" in time.dataset) return;
  const text = seconds > -2 ? span(Math.max(0, seconds)) + " ago" : "in " + span(seconds);
  if (time.textContent !== text) time.textContent = text;
}

function tellAll(root) {
  for (const t of root.querySelectorAll("time")) tell(t);
}

// The markup comes from this server, which escapes all untrusted text.
function parse(html) {
  const t = document.createElement("template");
  t.innerHTML = html;
  return t.content;
}

function sameKind(a, b) {
  return a.nodeType === b.nodeType && a.nodeName === b.nodeName && (a.id || "") === (b.id || "");
}

// Patches an element to match another, changing only the differences, so that
// focus, selection, scrolling and opened details stay.
function morph(from, to) {
  if (from.nodeType !== Node.ELEMENT_NODE) {
    if (from.nodeValue !== to.nodeValue) from.nodeValue = to.nodeValue;
    return;
  }
  for (const a of [...from.attributes]) {
    if (!to.hasAttribute(a.name) && a.name !== "open" && a.name !== "title") from.removeAttribute(a.name);
  }
  for (const a of to.attributes) {
    if (from.getAttribute(a.name) !== a.value && a.name !== "open") from.setAttribute(a.name, a.value);
  }
  children(from, to);
}

function children(from, to) {
  const named = new Map();
  for (const c of from.children) if (c.id) named.set(c.id, c);
  let have = from.firstChild;
  for (const want of [...to.childNodes]) {
    if (want.id && named.has(want.id)) {
      const old = named.get(want.id);
      if (old !== have) from.insertBefore(old, have);
      else have = have.nextSibling;
      morph(old, want);
    } else if (have && sameKind(have, want) && !have.id) {
      const next = have.nextSibling;
      morph(have, want);
      have = next;
    } else {
      from.insertBefore(want, have);
    }
  }
  while (have) {
    const next = have.nextSibling;
    have.remove();
    have = next;
  }
}

// The classes that give a part and its badges their colors.
function colors(part) {
  return [part, ...part.querySelectorAll(".word, .chip")].map((e) => e.getAttribute("class")?.replace(/ ?\bchanged\b/, "")).join();
}

function flash(element) {
  element.classList.remove("changed");
  void element.offsetWidth;
  element.classList.add("changed");
}

function state(word, text) {
  mark.dataset.state = word;
  mark.textContent = text;
}

function apply(message) {
  if (message.main) {
    children(main, parse(message.main));
    tellAll(main);
  }
  for (const [id, html] of Object.entries(message.parts ?? {})) {
    const old = document.getElementById(id);
    const next = parse(html).getElementById(id);
    if (!old || !next) continue;
    const changesState = colors(old) !== colors(next);
    morph(old, next);
    tellAll(old);
    if (changesState) flash(old);
  }
  main.dataset.hash = message.hash;
  at.textContent = new Date(Date.now() + skew).toISOString().slice(0, 19).replace("T", " ") + "Z";
}

// The server sends something at least every 5 s. A host that dies closes no connection, so only silence reveals it.
const silentAfter = 12000;
// A restart of srrd or a new connection may take this long without notice.
const reconnectWithin = 4000;

const title = document.title;
let lost; // the notice, while it is shown
let source;
let doubt;
let heard = Date.now();

function element(name, properties, ...content) {
  const e = Object.assign(document.createElement(name), properties);
  e.append(...content);
  return e;
}

function nodeOf(page) {
  return page.querySelector("header .menu summary b")?.textContent;
}

// The notice takes the place of the headline, and the page loses its colors.
function showLost() {
  if (lost) return;
  const node = nodeOf(document);
  const age = element("time", { dateTime: new Date(heard + skew).toISOString() });
  const others = [...document.querySelectorAll("header .menu li a")].flatMap((a) => [" ", a.cloneNode(true)]);
  lost = element("aside", { id: "lost", className: "lost", role: "alert" },
    element("h1", {}, "State unknown: " + node + " does not respond"),
    element("p", {}, "This page shows the state of ", age, ". It recovers when " + node + " responds; if your session has ended, reload it."));
  if (others.length > 0) lost.append(element("p", {}, "Other consoles:", ...others));
  tell(age);
  main.before(lost);
  document.body.classList.add("stale");
  document.title = "Unknown · " + title;
}

// expect shows the page as lost unless the server is heard in time.
function expect(within) {
  clearTimeout(doubt);
  doubt = setTimeout(() => {
    doubt = null;
    showLost();
    if (source) reconnect();
  }, within);
}

function hear() {
  heard = Date.now();
  expect(silentAfter);
  lost?.remove();
  lost = null;
  document.body.classList.remove("stale");
  document.title = title;
}

function watch() {
  if (source || document.hidden) return;
  const query = new URLSearchParams({ view: main.dataset.view, hash: main.dataset.hash });
  source = new EventSource("/live?" + query);
  source.onopen = () => {
    state("on", "live");
    hear();
  };
  source.addEventListener("alive", hear);
  source.addEventListener("page", (e) => {
    apply(JSON.parse(e.data));
    hear();
  });
  source.onerror = () => {
    if (mark.dataset.state === "on") expect(reconnectWithin);
    reconnect();
  };
  if (!doubt) expect(lost ? silentAfter : reconnectWithin);
}

// A new stream is needed, because its URL must have the page's current hash.
function reconnect() {
  state("lost", "not live");
  source?.close();
  source = null;
  setTimeout(watch, 1000 + Math.random() * 1000);
}

function leave() {
  source?.close();
  source = null;
  clearTimeout(doubt);
  doubt = null;
}

// A page that is not live only asks whether its server is still there.
async function ping() {
  if (document.hidden) return;
  if (!doubt) expect(silentAfter);
  const icon = document.querySelector("link[rel=icon]").href;
  const answer = await fetch(icon, { method: "HEAD", cache: "no-store", signal: AbortSignal.timeout(reconnectWithin) }).catch(() => null);
  if (answer?.ok) hear();
}

// All tabs of a simulation share its switches, and the node whose console they show.
async function followSimulation() {
  if (document.hidden) return;
  const answer = await fetch(location.href).catch(() => null);
  if (!answer) return;
  const next = parse(await answer.text());
  if (!next.querySelector(".simulation")) return;
  if (nodeOf(next) !== nodeOf(document)) location.reload();
  else morph(document.querySelector(".simulation"), next.querySelector(".simulation"));
}

// A hidden page is not watched, so the node neither renders nor polls for it.
document.addEventListener("visibilitychange", () => {
  if (document.hidden) leave();
  else if (main.dataset.view) watch();
});
addEventListener("pagehide", leave);

// The form of a new service writes its text while the user types.
const made = document.getElementById("made");
const text = document.getElementById("text");
let later;
let requests = 0;

// Only the response to the latest request counts, and none if the user has edited the text since.
async function write() {
  const request = ++requests;
  const before = text.value;
  const fields = new URLSearchParams(new FormData(made.form));
  fields.set("write", "true");
  const answer = await fetch(made.form.action, { method: "POST", body: fields });
  const next = parse(await answer.text());
  if (!answer.ok || request !== requests || text.value !== before) return;
  text.value = next.getElementById("text").value;
  made.value = next.getElementById("made").value;
  children(document.getElementById("byhand"), next.getElementById("byhand"));
}

made?.form.addEventListener("input", () => {
  clearTimeout(later);
  later = setTimeout(write, 150);
});

// A pending change of the members continues by itself, unless its page has something that the user must read.
const repeat = document.getElementById("repeat");
if (repeat) setTimeout(() => repeat.requestSubmit(), 3000);

tellAll(document);
setInterval(() => [main, lost ?? main].forEach(tellAll), 1000);
if (main.dataset.view) watch();
else if (main.querySelector(".banner")) setInterval(ping, 5000);
if (main.dataset.view && document.querySelector(".simulation")) setInterval(followSimulation, 2000);
