"""Runs headless Chromium with one tab, and controls it through the DevTools pipe."""

import base64
import itertools
import json
import os
import subprocess
import tempfile
import time

FLAGS = ["--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
         "--disable-component-update", "--disable-sync", "--disable-dev-shm-usage", "--remote-debugging-pipe",
         "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"]
# Timeout, in seconds, for anything that a test waits for.
PATIENCE = 60


class Chromium:
    def __init__(self):
        self.profile = tempfile.TemporaryDirectory(prefix="localhsm-chromium-", ignore_cleanup_errors=True)
        # Chromium won't start as root unless its sandbox is turned off.
        flags = FLAGS + (["--no-sandbox"] if os.geteuid() == 0 else [])
        # Chromium reads DevTools commands from file descriptor 3, and writes responses to descriptor 4.
        self.process = subprocess.Popen(
            ["sh", "-c", 'exec chromium "$@" 3<&0 4>&1 </dev/null >&2', "sh", *flags,
             f"--user-data-dir={self.profile.name}", "about:blank"],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, env={**os.environ, "HOME": self.profile.name})
        self.numbers, self.unread, self.session = itertools.count(1), b"", {}
        self.events = []
        target = self.call("Target.createTarget", url="about:blank")["targetId"]
        self.session = self.call("Target.attachToTarget", targetId=target, flatten=True)
        for domain in "Log", "Network", "Runtime":
            self.call(f"{domain}.enable")

    def close(self):
        self.process.communicate(timeout=PATIENCE)
        self.profile.cleanup()

    def receive(self):
        while b"\0" not in self.unread:
            data = self.process.stdout.read1()
            assert data, "Chromium has ended"
            self.unread += data
        message, _, self.unread = self.unread.partition(b"\0")
        return json.loads(message)

    def call(self, method, **params):
        number = next(self.numbers)
        self.process.stdin.write(json.dumps({"id": number, "method": method, "params": params, **self.session}).encode()
                                 + b"\0")
        self.process.stdin.flush()
        while (message := self.receive()).get("id") != number:
            self.events.append(message)
        assert "result" in message, f"{method}: {message}"
        return message["result"]

    def seen(self, method):
        """Returns the parameters of each DevTools event named 'method' since the current page was opened."""
        self.value("0")
        return [event["params"] for event in self.events if event.get("method") == method]

    def value(self, expression):
        answer = self.call("Runtime.evaluate", expression=expression, returnByValue=True, awaitPromise=True)
        assert "exceptionDetails" not in answer, f"{expression}: {answer['result']}"
        return answer["result"].get("value")

    def text(self, selector="body"):
        return self.value(f"document.querySelector({json.dumps(selector)})?.textContent ?? ''")

    def wait(self, condition):
        end = time.monotonic() + PATIENCE
        while not condition():
            assert time.monotonic() < end, f"it did not happen, and the page says:\n{self.text('main')}"
            time.sleep(0.1)

    def wait_for_text(self, selector, text):
        self.wait(lambda: text in self.text(selector))

    def open(self, url):
        self.value("window.isFormer = true")
        self.events.clear()
        self.call("Page.navigate", url=url)
        self.wait(lambda: self.value("!window.isFormer && document.readyState == 'complete'"))

    def press(self, key):
        code, text = {"Tab": (9, ""), "Enter": (13, "\r")}[key]
        for kind in "keyDown", "keyUp":
            self.call("Input.dispatchKeyEvent", type=kind, key=key, windowsVirtualKeyCode=code, text=text)

    def emulate(self, width, scheme="light"):
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=600, deviceScaleFactor=1, mobile=False)
        self.call("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": scheme}])

    def screenshot(self, path, down_to="body"):
        width, height = self.value(
            f"[innerWidth, scrollY + document.querySelector('{down_to}').getBoundingClientRect().bottom + 16]")
        shot = self.call("Page.captureScreenshot", captureBeyondViewport=True,
                         clip={"x": 0, "y": 0, "width": width, "height": height, "scale": 1})
        with open(path, "wb") as file:
            file.write(base64.b64decode(shot["data"]))
