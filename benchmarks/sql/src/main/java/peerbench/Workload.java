package peerbench;

import java.util.Locale;

/** Determines which accounts the transfers use. */
enum Workload {
    /** Both accounts are chosen at random. */
    SPREAD(""),
    /** Account 0 is either the payer or the payee of every transfer, and the other account is chosen at random. */
    HOT("+hot");

    /** The text that follows the system's name in a result row. */
    final String suffix;

    Workload(String suffix) {
        this.suffix = suffix;
    }

    static Workload parse(String name) {
        for (Workload workload : values()) {
            if (workload.name().toLowerCase(Locale.ROOT).equals(name)) {
                return workload;
            }
        }
        throw new IllegalArgumentException("--workloads takes a list of spread and hot, not '" + name + "'");
    }
}
