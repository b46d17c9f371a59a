// Ten times the usual load with deploys and the loss of a host, for k6 (https://grafana.com/docs/k6):
//
//   k6 run -e URL=https://blog.example.org/ -e RATE=50 test/load/k6.js
//
// RATE is the usual load in requests per second. It is offered for a minute, then ten times as
// much for six, then as before. In those six minutes do by hand what the run says: deploy twice,
// and stop a host that runs replicas. Every request has to be answered.
import http from "k6/http";
import { check } from "k6";
import exec from "k6/execution";

const rate = Number(__ENV.RATE || 50);
const target = __ENV.P95 || "250";

export const options = {
  scenarios: {
    load: {
      executor: "ramping-arrival-rate", // open: requests come when they are due, however slow answers are
      startRate: rate,
      timeUnit: "1s",
      preAllocatedVUs: rate * 5,
      maxVUs: rate * 100,
      stages: [
        { duration: "1m", target: rate },
        { duration: "1s", target: 10 * rate },
        { duration: "6m", target: 10 * rate },
        { duration: "1s", target: rate },
        { duration: "2m", target: rate },
      ],
      exec: "request",
    },
    drill: {
      executor: "per-vu-iterations",
      vus: 1,
      iterations: 1,
      startTime: "2m",
      exec: "deploy",
    },
    again: {
      executor: "per-vu-iterations",
      vus: 1,
      iterations: 1,
      startTime: "3m30s",
      exec: "deploy",
    },
    loss: {
      executor: "per-vu-iterations",
      vus: 1,
      iterations: 1,
      startTime: "5m",
      exec: "lose",
    },
  },
  thresholds: {
    "checks{scenario:load}": ["rate==1"],
    "http_req_duration{scenario:load}": [`p(95)<${target}`],
  },
};

export function setup() {
  if (!__ENV.URL) {
    exec.test.abort("say which app is meant: -e URL=https://blog.example.org/");
  }
}

export function request() {
  check(http.get(__ENV.URL), { answered: (r) => r.status === 200 });
}

export function deploy() {
  console.log("now deploy the app: git commit --allow-empty -m again && git push paas main");
}

export function lose() {
  console.log("now stop a host that runs replicas, for example: sudo systemctl poweroff");
}
