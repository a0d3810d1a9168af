package peerbench;

import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** A set of systems to compare. */
interface Comparison {

    /** Returns the systems' command-line names, for use in messages. */
    String names();

    /**
     * Creates, but does not start, the system that runs the bank workload. Its files go in the given directory. Each
     * option that this method recognizes is removed from {@code options}. Returns null if the system is unknown.
     *
     * @param system the system's name, followed by {@code @topology} unless the topology (the layout of the
     *     processes) is the default, {@code procs}
     */
    Bank bank(String system, Map<String, String> options, Path folder);

    /**
     * Creates the bank for a variant, which is a system with its options. Throws an {@link IllegalArgumentException} if
     * the system or an option is unknown.
     */
    default Bank bank(Variant variant, Path folder) {
        Map<String, String> options = Env.parseOptions(variant.options());
        String topology = variant.topology().equals("procs") ? "" : "@" + variant.topology();
        Bank bank = bank(variant.peer() + topology, options, folder);
        if (bank == null) {
            throw new IllegalArgumentException("unknown system " + variant.text() + "; the systems are " + names());
        }
        if (!options.isEmpty()) {
            throw new IllegalArgumentException(variant.text() + " has no option " + options.keySet());
        }
        return bank;
    }

    default void print(List<Map<String, String>> rows, PrintStream out) {
        BankTable.print(rows, out);
    }

    /** Removes a boolean option from the map and returns its value, which defaults to true. */
    static boolean flag(Map<String, String> options, String name) {
        String value = options.containsKey(name) ? options.remove(name) : "true";
        if (!value.equals("true") && !value.equals("false")) {
            throw new IllegalArgumentException(name + " is true or false, not " + value);
        }
        return value.equals("true");
    }
}
