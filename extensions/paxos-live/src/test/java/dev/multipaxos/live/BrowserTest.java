package dev.multipaxos.live;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the page in a real browser. */
@Tag("extended")
@Timeout(300)
class BrowserTest {
    private static final String CARDS = "[...document.querySelectorAll('.member')].map(card =>"
            + " ['.name', '.state', '.address'].map(part => card.querySelector(part).textContent).join(' '))";

    @Test
    void a_browser_shows_every_member_and_state_without_scrolling_sideways() throws IOException {
        Optional<Path> program = Browser.program();
        assumeTrue(program.isPresent(), "Chromium is not on the PATH and -Dchromium=FILE is not set");
        try (Browser browser = new Browser(program.get());
                Scene scene = new Scene()) {
            for (int width : new int[] {1280, 390}) {
                Browser.Tab tab = browser.open(scene.page.address(), width, false);
                for (String state : new String[] {"EMPTY", "ACCEPTED", "CHOSEN"}) {
                    tab.await("document.querySelectorAll('.member ." + state + "').length > 0");
                }
                assertThat(tab.value("document.querySelectorAll('.member').length"))
                        .isEqualTo("3");
                tab.await(
                        "document.getElementById('leader').textContent",
                        text -> assertThat(text).matches("Node [123] leads at ballot [0-9]+\\.[123]"));
                tab.await(
                        "document.getElementById('events').textContent",
                        text -> assertThat(text).contains("leads at ballot"));
                assertThat(tab.value("document.documentElement.scrollWidth")).isEqualTo(Integer.toString(width));
            }
        }
    }

    @Test
    void the_page_begins_with_the_verdict_and_shows_the_name_as_text() throws IOException {
        Optional<Path> program = Browser.program();
        assumeTrue(program.isPresent(), "Chromium is not on the PATH and -Dchromium=FILE is not set");
        String name = "<b id='injected'>orders</b>";
        try (Browser browser = new Browser(program.get());
                LifeScene scene = new LifeScene(name)) {
            scene.start(2);
            Browser.Tab tab = browser.open(scene.address(), 390, false);
            awaitVerdict(tab, "warning Cluster \"" + name + "\": waiting");
            tab.await(
                    CARDS,
                    cards -> assertThat(cards)
                            .isEqualTo("New node waiting " + scene.addresses.get(0) + ",New node waiting "
                                    + scene.addresses.get(1)));
            assertThat(tab.value("document.body.innerText")).doesNotContainIgnoringCase("node 0");

            scene.startAll();
            awaitVerdict(tab, "good Cluster \"" + name + "\": healthy, tolerates 1 more failure");

            scene.crash(3);
            awaitVerdict(tab, "warning Cluster \"" + name + "\": degraded, tolerates no more failures");
            tab.await(
                    CARDS,
                    cards -> assertThat(cards)
                            .contains(
                                    "Node 1 ready " + scene.addresses.get(0), "Node 3 down " + scene.addresses.get(2)));

            scene.node(2).close();
            scene.node(1).close();
            awaitVerdict(tab, "alarm Cluster \"" + name + "\": stopped");
            assertThat(tab.value("at('injected')")).isEqualTo("null");
            assertThat(tab.value("document.documentElement.scrollWidth")).isEqualTo("390");

            scene.crash(1);
            awaitVerdict(tab, "alarm Condition unknown");
        }
    }

    private static void awaitVerdict(Browser.Tab tab, String toneAndHeadline) {
        tab.await(
                "at('verdict').dataset.tone + ' ' + at('headline').textContent",
                text -> assertThat(text).isEqualTo(toneAndHeadline));
    }
}
