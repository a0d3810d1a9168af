package peerbench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** The {@code --key=value} options of the command line, and the paths of the modules, data and results. */
final class Settings extends Options {
    private final Path base = Path.of(System.getProperty("base")).toAbsolutePath();
    private final Path data;
    final Path results;

    Settings(List<String> words) throws IOException {
        super(words);
        data = Path.of(text("data", base.resolve("target/data").toString()));
        results = Path.of(text("results", base.resolve("target/results.txt").toString()));
        Files.createDirectories(data);
        Files.createDirectories(results.toAbsolutePath().getParent());
    }

    Path log(String name) {
        return data.resolve(name + ".log");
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
