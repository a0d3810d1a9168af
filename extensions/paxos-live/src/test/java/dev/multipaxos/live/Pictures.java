package dev.multipaxos.live;

import dev.multipaxos.fixtures.Cluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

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
            takeStuck(browser, scene, directory.resolve("live-page-wide.png"));
        }
        try (Browser browser = new Browser(program)) {
            takeHealthy(browser, directory.resolve("live-page-healthy.png"));
        }
        try (HostScene scene = new HostScene(1_000, "customer-acme");
                Browser browser = new Browser(program)) {
            takeHosts(browser, scene, directory.resolve("live-page-hosts.png"));
        }
    }

    private static void takeStuck(Browser browser, Scene scene, Path file) throws IOException {
        Browser.Tab tab = browser.open(scene.page.address(), 1280, false);
        Cluster.await(
                Browser.TIMEOUT,
                () -> tab.value("document.querySelectorAll('.member .ACCEPTED').length > 0")
                        .equals("true"));
        Files.write(file, tab.picture());
        System.out.println(file);
    }

    private static void takeHealthy(Browser browser, Path file) throws IOException {
        try (LifeScene scene = new LifeScene("orders")) {
            scene.startAll();
            Browser.Tab tab = browser.open(scene.address(), 1280, false);
            for (long i = 0; i < 30; i++) {
                scene.node(1).propose(i).join();
            }
            tab.await("document.querySelectorAll('.member .CLEARED').length > 50");
            tab.await("at('headline').textContent.includes(': healthy')");
            tab.value("document.head.append(element('style', '', '#events, #history {display: none}'))");
            Files.write(file, tab.picture());
            System.out.println(file);
        }
    }

    private static void takeHosts(Browser browser, HostScene scene, Path file) throws IOException {
        Browser.Tab tab = browser.open(scene.pages.get(0).address(), 1280, false);
        Cluster.await(
                Browser.TIMEOUT,
                () -> tab.value("at('groups').children.length > 0").equals("true"));
        tab.value(
                "(document.head.append(element('style', '', '#groups tr:nth-child(n+9) {display: none}')), choose('customer-7'))");
        Cluster.await(Browser.TIMEOUT, () -> {
            for (String name :
                    List.of("customer-7", "customer-7", "customer-7", "customer-512", "customer-512", "customer-90")) {
                scene.hosts.get(0).group(HostScene.TYPE, name).propose(1L).join();
            }
            return tab.value("Number(at('groups').children[3].children[7].textContent) > 60")
                    .equals("true");
        });
        Files.write(file, tab.picture());
        System.out.println(file);
    }
}
