package dev.multipaxos.examples.kv;

import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Unmatched;

/** Lists {@code soak} in the help. The soak test is in {@code testing/drills}, and takes the place of this command. */
@Command(name = "soak", description = SoakPlaceholder.DESCRIPTION)
@SuppressWarnings({"UnusedVariable", "NullAway.Init"}) // picocli sets the field.
public final class SoakPlaceholder implements Runnable {
    /** The description in the help. */
    public static final String DESCRIPTION =
            "Runs servers on this machine under load and changes the membership from three servers to"
                    + " five, three and four, while continually killing, freezing and partitioning servers."
                    + " Checks that no acknowledged write is lost, that no write is applied twice, and that all"
                    + " reads and writes are linearizable. Requires Linux.";

    @Unmatched
    private List<String> options;

    SoakPlaceholder() {}

    @Override
    public void run() {
        throw new CommandFailed(Kv.USAGE, "the soak test is not in this jar: run bin/kv soak");
    }
}
