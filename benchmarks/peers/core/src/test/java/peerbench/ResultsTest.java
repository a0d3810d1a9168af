package peerbench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests files to which several runs have appended their results. */
class ResultsTest {
    @TempDir
    Path directory;

    private void run(String... lines) throws IOException {
        Results results = new Results();
        for (String line : lines) {
            results.record(
                    Results.parse(line + " step=w1-slice round=1 p50us=1 cpuusop=1"), directory.resolve("all.txt"));
        }
    }

    private List<Map<String, String>> rows() throws IOException {
        return new Published(directory).rows("all");
    }

    @Test
    void a_ratio_covers_the_rounds_of_all_runs() throws IOException {
        run("variant=a ops=300", "variant=b ops=100");
        run("variant=a ops=100", "variant=b ops=100");

        Rounds all = new Rounds(rows());

        Ratio ratio = all.where("variant", "a").ratioOfMeans(all.where("variant", "b"), Rounds.key("ops"));
        assertEquals(2, ratio.value());
    }

    @Test
    void only_the_systems_of_one_run_are_compared() throws IOException {
        run("variant=first ops=300", "variant=beside ops=100");
        run("variant=alone ops=100");

        String table = String.join("\n", ControlTable.of(rows()).lines());

        assertTrue(table.contains("beside"), table);
        assertFalse(table.contains("alone"), table);
    }
}
