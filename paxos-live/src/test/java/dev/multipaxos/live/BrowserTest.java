package dev.multipaxos.live;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.multipaxos.fixtures.Cluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the page in a real browser. */
@Timeout(180)
class BrowserTest {

    @Test
    void a_browser_shows_every_member_and_state_without_scrolling_sideways() throws IOException {
        Optional<Path> program = Browser.program();
        assumeTrue(program.isPresent(), "Chromium is not on the PATH and -Dchromium=FILE is not set");
        try (Scene scene = new Scene();
                Browser browser = new Browser(program.get())) {
            for (int width : new int[] {1280, 390}) {
                Browser.Tab tab = browser.open(scene.page.address(), width, false);
                for (String state : new String[] {"EMPTY", "ACCEPTED", "CHOSEN"}) {
                    Cluster.await(
                            Browser.TIMEOUT,
                            () -> tab.value("document.querySelectorAll('.member ." + state + "').length > 0")
                                    .equals("true"));
                }
                assertThat(tab.value("document.querySelectorAll('.member').length"))
                        .isEqualTo("3");
                assertThat(tab.value("document.getElementById('leader').textContent"))
                        .matches("Node [123] leads at ballot [0-9]+\\.[123]");
                assertThat(tab.value("document.getElementById('events').textContent"))
                        .contains("leads at ballot");
                assertThat(tab.value("document.documentElement.scrollWidth")).isEqualTo(Integer.toString(width));
            }
        }
    }
}
