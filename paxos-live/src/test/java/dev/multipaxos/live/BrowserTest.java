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
@Tag("slow")
@Timeout(300)
class BrowserTest {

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
}
