package dev.multipaxos.live;

import dev.multipaxos.fixtures.Cluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Takes the screenshots for the guide. Run it with {@code bin/live-pictures}. */
final class Pictures {

    private Pictures() {}

    /**
     * Takes the screenshots.
     *
     * @param args the output directory
     */
    public static void main(String[] args) throws IOException {
        Path program = Browser.program()
                .orElseThrow(() -> new IllegalStateException("no Chromium on the PATH: install one to take pictures"));
        Path directory = Path.of(args[0]);
        try (Scene scene = new Scene();
                Browser browser = new Browser(program)) {
            take(browser, scene, 1280, false, directory.resolve("live-page-wide.png"));
            take(browser, scene, 390, false, directory.resolve("live-page-narrow.png"));
            take(browser, scene, 1280, true, directory.resolve("live-page-dark.png"));
        }
    }

    private static void take(Browser browser, Scene scene, int width, boolean dark, Path file) throws IOException {
        Browser.Tab tab = browser.open(scene.page.address(), width, dark);
        Cluster.await(
                Browser.TIMEOUT,
                () -> tab.value("document.querySelectorAll('.member .ACCEPTED').length > 0")
                        .equals("true"));
        Files.write(file, tab.picture());
        System.out.println(file);
    }
}
