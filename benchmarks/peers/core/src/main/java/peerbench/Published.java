package peerbench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** The raw results of {@code publish.sh}, with one file for each part. */
record Published(Path directory) {
    List<String> lines(String part) throws IOException {
        return Files.readAllLines(directory.resolve(part + ".txt"));
    }

    List<Map<String, String>> rows(String part) throws IOException {
        Results results = new Results();
        results.read(directory.resolve(part + ".txt"));
        return results.rows;
    }

    /** Returns the rounds of one step of a variant. */
    Rounds rounds(String part, String variant, String step) throws IOException {
        return select(part, variant, "step", step);
    }

    /** Returns the rounds of one step of a warm cluster, from the part that measures it. */
    Rounds warm(String variant, String step) throws IOException {
        String topology = Variant.parse(variant).localLoad() ? "embedded" : "remote";
        return rounds(step.startsWith(LogTables.LARGE) ? "large" : topology, variant, step);
    }

    /** Returns the rounds of a bank with a number of clients. */
    Rounds transfers(String part, String variant, int clients) throws IOException {
        return select(part, variant, "clients", Integer.toString(clients));
    }

    /** Fails if a measurement is missing or was not warm, so that neither can go unnoticed. */
    private Rounds select(String part, String variant, String key, String value) throws IOException {
        Rounds rounds = new Rounds(rows(part)).where("variant", variant).where(key, value);
        String what = part + ".txt: " + variant + " with " + key + "=" + value;
        if (rounds.rows().isEmpty()) {
            throw new IOException(what + " has no result");
        } else if (rounds.max(Warmth.JIT_PERCENT) >= Warmth.JIT_PERCENT_MAX) {
            throw new IOException(what + " was not warm");
        }
        return rounds;
    }
}
