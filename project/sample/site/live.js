// Requests this page once a second while it is visible, and draws each response time.
const bars = document.getElementById("bars");
let sent = 0, lost = 0, version;
for (let i = 0; i < 120; i++) bars.append(document.createElement("i"));

async function ask() {
  if (document.hidden) return;
  const bar = document.createElement("i"), began = performance.now();
  let answer;
  try {
    answer = await fetch("/", { method: "HEAD", cache: "no-store", signal: AbortSignal.timeout(5000) });
  } catch { /* counted as failed below */ }
  const took = performance.now() - began, ok = answer?.ok;
  sent++;
  if (!ok) lost++;
  bar.className = ok ? "" : "lost";
  bar.style.height = ok ? Math.min(100, 12 + 22 * Math.log2(1 + took / 4)) + "%" : "100%";
  bars.append(bar);
  bars.firstChild.remove();
  document.getElementById("count").textContent =
    (ok ? `Responded in ${Math.max(1, Math.round(took))} ms. ` : "No response. ") +
    `${sent} ${sent === 1 ? "request" : "requests"} so far, ${lost || "none"} failed.`;
  document.getElementById("live").hidden = false;
  const now = answer?.headers.get("etag");
  if (ok && version && now !== version) {
    document.getElementById("news").innerHTML = 'A different release is live. <a href="/">Reload</a>';
  }
  if (ok) version ??= now;
}

ask();
setInterval(ask, 1000);
