package peerbench;

import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Systems that are measured side by side, and what is measured of each. */
interface Comparison {

    /** What the command line calls the systems, for people. */
    String names();

    /**
     * A bank that is not started yet, and will keep its files in a folder. Takes the options that it knows out of the
     * map; null if there is no such system.
     *
     * @param system its name, with {@code @topology} unless that is {@code procs}
     */
    Bank bank(String system, Map<String, String> options, Path folder);

    /** Says in an {@link IllegalArgumentException} if the system, or one of its options, is unknown. */
    default Bank bank(Variant variant, Path folder) {
        Map<String, String> options = Env.parseOptions(variant.options());
        String topology = variant.topology().equals("procs") ? "" : "@" + variant.topology();
        Bank bank = bank(variant.peer() + topology, options, folder);
        if (bank == null) {
            throw new IllegalArgumentException("no system " + variant.text() + ", but " + names());
        }
        if (!options.isEmpty()) {
            throw new IllegalArgumentException(variant.text() + " has no option " + options.keySet());
        }
        return bank;
    }

    default void measure(Visit visit) throws Exception {
        for (int clients : visit.plan.clients()) {
            visit.record(visit.step("", clients, visit.plan.warmUpSeconds(), visit.plan.seconds()));
        }
    }

    default void print(List<Map<String, String>> rows, PrintStream out) {
        BankTable.print(rows, out);
    }

    /** Takes out an option that is true, unless it is given as false. */
    static boolean flag(Map<String, String> options, String name) {
        String value = options.containsKey(name) ? options.remove(name) : "true";
        if (!value.equals("true") && !value.equals("false")) {
            throw new IllegalArgumentException(name + " is true or false, not " + value);
        }
        return value.equals("true");
    }
}
