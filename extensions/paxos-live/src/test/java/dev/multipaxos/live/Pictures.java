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
            take(browser, scene, 1280, false, directory.resolve("live-page-wide.png"));
            take(browser, scene, 390, false, directory.resolve("live-page-narrow.png"));
            take(browser, scene, 1280, true, directory.resolve("live-page-dark.png"));
        }
        try (Browser browser = new Browser(program)) {
            takeConditions(browser, directory);
        }
        try (HostScene scene = new HostScene(1_000, "customer-acme");
                Browser browser = new Browser(program)) {
            takeHosts(browser, scene, directory.resolve("live-page-hosts.png"));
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

    private static void takeConditions(Browser browser, Path directory) throws IOException {
        try (LifeScene scene = new LifeScene("orders")) {
            scene.start(2);
            Browser.Tab tab = browser.open(scene.address(), 1280, false);
            tab.await("at('log').textContent.split('refused').length === 3"); // Both nodes have tried node 3.
            takeCondition(tab, "waiting", directory);
            scene.startAll();
            for (long i = 0; i < 30; i++) {
                scene.node(1).propose(i).join();
            }
            tab.await("document.querySelectorAll('.member .CLEARED').length > 50");
            takeCondition(tab, "healthy", directory);
            scene.crash(3);
            for (long i = 0; i < 8; i++) {
                scene.node(1).propose(i).join();
            }
            tab.await("document.querySelectorAll('.member .CHOSEN').length >= 16");
            takeCondition(tab, "degraded", directory);
            scene.node(2).close();
            scene.node(1).close();
            takeCondition(tab, "stopped", directory);
        }
    }

    private static void takeCondition(Browser.Tab tab, String condition, Path directory) throws IOException {
        tab.await("at('headline').textContent.includes(': " + condition + "')");
        tab.value("document.head.append(element('style', '', '#events, #history {display: none}'))");
        Path file = directory.resolve("live-page-" + condition + ".png");
        Files.write(file, tab.picture());
        System.out.println(file);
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
