package peerbench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/** The {@code --key=value} options of the command line, and the paths of the modules, data and results. */
final class Settings {
    private final Map<String, String> given;
    private final Path base = Path.of(System.getProperty("base")).toAbsolutePath();
    private final Path data;
    final Path results;

    Settings(Map<String, String> given) throws IOException {
        this.given = given;
        data = Path.of(text("data", base.resolve("target/data").toString()));
        results = Path.of(text("results", base.resolve("target/results.txt").toString()));
        Files.createDirectories(data);
        Files.createDirectories(results.toAbsolutePath().getParent());
    }

    String text(String key, String otherwise) {
        return given.getOrDefault(key, otherwise);
    }

    boolean has(String key) {
        return given.containsKey(key);
    }

    Path log(String name) {
        return data.resolve(name + ".log");
    }

    double number(String key, double otherwise) {
        return Double.parseDouble(text(key, Double.toString(otherwise)));
    }

    /** Creates a cluster without starting it. */
    Cluster cluster(Variant variant) throws Exception {
        return cluster(variant, (int) number("payload", 128));
    }

    /** Creates a cluster for commands of up to {@code payload} bytes. */
    Cluster cluster(Variant variant, int payload) throws Exception {
        return new Cluster(variant, base, data, payload);
    }
}
