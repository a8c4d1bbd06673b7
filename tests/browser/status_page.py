"""Tests the status page of `localhsm serve` and the output of `localhsm status --output html` in Chromium."""

import contextlib
import http.client
import urllib.parse

import lab
from chromium import Chromium
from estates import begin_joining, hsms_of, make_keys, name, open_unfolded, serve, set_fault, write_documents

ODD = "</code></svg><script>window.ran=1</script><img/src=x/onerror=ran=1>&amp;\"'"
SECRET = "a-secret-access-key"


def get(url, **headers):
    parts = urllib.parse.urlsplit(url)
    with contextlib.closing(http.client.HTTPConnection(parts.netloc, timeout=60)) as connection:
        connection.request("GET", f"/?{parts.query}", headers={k.replace("_", "-"): v for k, v in headers.items()})
        response = connection.getresponse()
        response.text = response.read().decode()
        return response


class PageTest(lab.LabTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.browser = Chromium()
        cls.addClassCleanup(cls.browser.close)

    def setUp(self):
        self.estate = lab.Estate(self.lab, self.id())
        self.estate.lab_command("set", "password-cost", "fast")
        self.cluster = self.estate.up("source")["cluster-id"]
        self.estate.make_users("alice")
        self.hsms = hsms_of(self.estate, self.cluster)
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        self.server = stack.enter_context(serve(self.estate))
        self.browser.emulate(1000)

    def open(self):
        self.browser.open(self.server.page)
        self.browser.value("window.isFirstLoad = true")

    def assertUndisturbed(self):
        """Asserts that the page didn't reload, throw an exception, or violate its content security policy."""
        self.assertTrue(self.browser.value("window.isFirstLoad"))
        self.assertEqual(self.browser.seen("Runtime.exceptionThrown"), [])
        self.assertEqual([each for each in self.browser.seen("Log.entryAdded")
                          if each["entry"]["source"] == "security"], [])

    def tile(self, hsm):
        return f".wide [data-id={hsm}]"

    def test_a_fault_and_a_joining_hsm_appear(self):
        self.open()
        self.assertIn("The cluster is healthy.", self.browser.text("#verdict"))
        set_fault(self.estate, self.hsms[0], "unreachable")
        self.browser.wait_for_text(self.tile(self.hsms[0]), "unreachable")
        self.assertIn("needs attention", self.browser.text("#verdict"))
        self.estate.shell(self.browser.text("#faults code"))
        new = begin_joining(self.estate, self.cluster)
        self.browser.wait_for_text(self.tile(new), "being created")
        self.assertEqual(self.browser.text("#faults"), "")
        self.estate.lab_command("clock", "advance", "--by", "1h")
        self.browser.wait_for_text(self.tile(new), "2 users")
        self.assertNotIn("being created", self.browser.text("#map"))
        self.assertUndisturbed()

    def test_users_missing_from_an_hsm_are_shown_with_a_fix(self):
        set_fault(self.estate, self.hsms[1], "lost-write")
        self.estate.make_users("carol")
        self.open()
        self.assertIn("missing 1 user", self.browser.text(self.tile(self.hsms[1])))
        self.assertRegex(self.browser.text("#inconsistent"),
                         f"(?s)User carol .* is missing on {self.hsms[1]}.*cloudhsm-cli user")

    def test_quorum_tokens_and_appliances_are_listed(self):
        self.estate.lab_command("up", "--hsm-type", "luna", "--admin-password", lab.PASSWORD)
        self.open()
        with lab.LiveSession(self.estate) as session:
            session.must(lab.LOGIN_ADMIN)
            session.must("quorum token-sign generate --service user --token user.token")
            self.browser.wait_for_text("#tokens", f"adminuser{self.cluster}")
        self.assertIn("partition1", self.browser.text("#luna"))
        set_fault(self.estate, self.browser.text("#luna td"), "tamper")
        self.assertIn("(Luna) appliance is unreachable or", get(self.server.page).text)

    def test_html_in_labels_is_escaped(self):
        self.open()
        self.estate.ask("key", "generate-symmetric", "aes", "--label", ODD, "--key-length-bytes", "16",
                        as_user=lab.ALICE)
        self.browser.wait_for_text("#keys", ODD)
        written = self.estate.lab_command("status", "--output", "html").stdout
        searched = f"{self.server.page}&search={urllib.parse.quote(ODD)}"
        for url in None, "file://" + self.estate.write("estate.html", written), searched:
            if url:
                self.browser.open(url)
            self.assertEqual(self.browser.text("#keys td"), ODD)
            self.assertEqual(self.browser.value("[window.ran ?? 0, document.querySelectorAll('main :is(img, script)')"
                                                ".length]"), [0, 0])
        self.assertEqual(self.browser.value("document.forms.find.search.value"), ODD)
        self.assertNotIn(lab.PASSWORD, written + get(self.server.page).text)

    def test_refresh_preserves_keyboard_search_and_paging(self):
        make_keys(self.estate, [f"{word}-{number}" for word in ("red", "blue") for number in range(20)])
        self.open()
        self.browser.value("document.querySelector('#backups details').open = true")
        self.browser.press("Tab")
        self.browser.call("Input.insertText", text="BLUE")
        self.browser.wait_for_text("#keys", "Your search matches 20 entries")
        self.browser.press("Tab")
        self.browser.press("Enter")
        self.browser.wait_for_text("#keys", "Page 2 of 2")
        self.assertEqual(self.browser.value("document.querySelectorAll('#keys tbody tr').length"), 5)
        place = "document.activeElement.getBoundingClientRect().top"
        self.browser.value("document.activeElement.scrollIntoView({block: 'start'})")
        before = self.browser.value(place)
        set_fault(self.estate, self.hsms[0], "slow")
        self.browser.wait_for_text("#faults", "slow")
        self.assertEqual(self.browser.value("[document.activeElement.textContent, document.forms.find.search.value, "
                                            "document.querySelector('#backups details').open]"), ["Next", "BLUE", True])
        self.assertAlmostEqual(self.browser.value(place), before, delta=2)
        self.assertIn("Page 3 of 3", get(f"{self.server.page}&keys=9").text)
        self.assertUndisturbed()

    def test_a_saved_page_notes_omitted_keys_and_fits_a_narrow_dark_screen(self):
        make_keys(self.estate, [f"key-{number}" for number in range(201)])
        name(self.estate, self.cluster, "W" * 250)
        set_fault(self.estate, self.hsms[0], "throttled")
        path = self.estate.write("estate.html", self.estate.lab_command("status", "--output", "html").stdout)
        self.browser.open("about:blank")  # An earlier test's live page might still send requests.
        self.browser.emulate(360, "dark")
        self.browser.open("file://" + path)
        self.assertIn("only the first 200 of 201", self.browser.text("#keys"))
        whole = self.estate.lab_command("status", "--output", "html", "--all").stdout
        self.assertEqual(whole.count("<tr><td><code>key-"), 201)
        self.assertLessEqual(self.browser.value("document.documentElement.scrollWidth"), 360)
        self.assertEqual(self.browser.value("[...document.querySelectorAll('.map')].map(e => e.checkVisibility())"),
                         [False, True])
        self.assertEqual(self.browser.value("getComputedStyle(document.body).backgroundColor"), "rgb(20, 24, 29)")
        self.assertEqual(len(self.browser.seen("Network.requestWillBeSent")), 1)

    def test_users_are_searched_and_paged(self):
        self.estate.make_users(*[f"user{number:02}" for number in range(17)])
        self.open()
        self.assertIn("Page 1 of 2", self.browser.text("#users"))
        self.browser.value("document.querySelector('#user-pages a[href]').click()")
        self.browser.wait_for_text("#users", "user16")
        self.assertNotIn("alice", self.browser.text("#users"))
        self.browser.open(f"{self.server.page}&users=2&search=ALI")
        self.assertEqual(self.browser.value("[...document.querySelectorAll('#users td code')].map(e => e.textContent)"),
                         ["alice"])

    def test_the_tables_of_all_documents_fit_500_pixels(self):
        make_keys(self.estate, ["orders", "W" * 120])
        self.browser.emulate(500)
        for command, path in write_documents(self.estate).items():
            with self.subTest(command):
                open_unfolded(self.browser, path)
                self.assertIn("W" * 120, self.browser.text())
                self.assertEqual(self.browser.value("[...document.querySelectorAll('html, .table')]"
                                                    ".filter(e => e.scrollWidth > e.clientWidth).length"), 0)
                self.assertEqual(self.browser.value("""[...document.querySelectorAll('td')].filter(cell =>
                    !getComputedStyle(cell, '::before').content.includes(
                        cell.closest('table').rows[0].cells[cell.cellIndex].textContent)).length"""), 0)

    def test_a_long_label_and_owner_fit_the_tables_of_users_and_keys(self):
        owner = "w" * 31
        self.estate.make_users(owner)
        self.estate.session(f"login --username {owner} --role crypto-user --password {lab.PASSWORD}",
                            f"key generate-symmetric aes --label {'W' * 126} --key-length-bytes 16", check=True)
        self.open()
        self.assertIn(owner, self.browser.text("#keys"))
        for width in 1280, 800, 390:
            self.browser.emulate(width)
            self.assertEqual(self.browser.value("[...document.querySelectorAll('#items .table')]"
                                                ".map(e => e.scrollWidth - e.clientWidth)"), [0, 0], width)

    def test_only_a_verification_is_printed_with_its_collapsed_lists(self):
        make_keys(self.estate, ["orders"])
        for command, path in write_documents(self.estate).items():
            self.browser.open("file://" + path)
            for media in "print", "screen":
                self.browser.call("Emulation.setEmulatedMedia", media=media)
                visible = self.browser.value("[...document.querySelectorAll('details > summary + *')]"
                                             ".map(e => e.checkVisibility())")
                if (command, media) == ("verify", "print"):
                    self.assertEqual(set(visible), {True})
                else:
                    self.assertNotIn(True, visible, (command, media))

    def test_automatic_refresh_writes_nothing_and_reports_a_stopped_server(self):
        def rows():
            return {table: self.estate.sql(f'SELECT count(*) FROM "{table}"') for table in self.estate.tables()}

        before = rows()
        self.open()
        self.browser.wait(lambda: any(each["response"]["status"] == 304
                                      for each in self.browser.seen("Network.responseReceived")))
        self.assertEqual(rows(), before)
        self.assertEqual(self.browser.text("#live"), "Live")
        self.server.terminate()
        self.browser.wait_for_text("#live", "The server is not responding.")
        self.assertIn(self.cluster, self.browser.text("#map"))

    def test_page_requires_the_token_and_the_same_origin(self):
        page = self.server.page
        for url in self.server.endpoint, page[:-1], page + "0", page[:-1] + "x", page.partition("=")[0]:
            self.assertEqual(get(url, Accept="text/html").status, 403, url)
        self.assertEqual(get(self.server.endpoint).status, 405)
        for headers in {"Origin": "http://other.test"}, {"Origin": "null"}, {"Host": "other.test"}:
            self.assertEqual(get(page, **headers).status, 403, headers)
        served = get(page, Origin=self.server.endpoint)
        self.assertEqual(served.status, 200)
        self.assertEqual([*map(served.getheader, ["Cache-Control", "Referrer-Policy", "X-Frame-Options"])],
                         ["no-store", "no-referrer", "DENY"])
        self.assertRegex(served.getheader("Content-Security-Policy"),
                         r"^default-src 'none';.* script-src 'nonce-[0-9a-f-]{36}';")
        sts = get(f"{self.server.endpoint}/?Action=GetCallerIdentity&X-Amz-Credential=test/20260101/us-east-1/sts/")
        self.assertIn("<Account>", sts.text)
        self.browser.open(self.server.endpoint)
        self.assertIn("requires a valid access token", self.browser.text())

        with serve(self.estate, "--listen", "127.0.0.1", env={"LOCALHSM_SECRET_ACCESS_KEY": SECRET}) as other:
            self.assertNotEqual(other.page.partition("=")[2], page.partition("=")[2])
            self.assertIn(self.cluster, get(other.page).text)
            self.assertNotIn(SECRET, get(other.page).text)
            # Fetch the page from a different origin. /health has no content security policy that would block the
            # request.
            self.browser.open(f"{other.endpoint}/health")
            self.assertEqual(self.browser.value(f"fetch('{page}').then(() => 'read', () => 'refused')"), "refused")


if __name__ == "__main__":
    lab.main()
