package dev.multipaxos.settings;

import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.util.TypingMistake;
import java.util.List;

/**
 * Finds {@linkplain TypingMistake typing mistakes} in names and addresses. A member that already has data is never
 * refused, because it has been running with these values.
 */
final class NameCheck {
    private static final OneLineLog LOG = OneLineLog.of(PaxosSettings.class);
    private static final List<String> ADDRESSES =
            List.of("addresses", "address", "members", "seeds", "bind", "tls.members", "tls.clients");

    private NameCheck() {}

    static void run(Values values) {
        boolean isNew = !values.has("directory") || !TypingMistake.holdsData(values.path("directory"));
        for (String key : ADDRESSES) {
            if (isNew) {
                values.refuseMistake(key);
            } else {
                warn(values, key);
            }
        }
        // A new member may replace a member of a running cluster, and must then repeat the cluster's names exactly.
        warn(values, "zone");
        warn(values, "zones");
        if (isNew) { // An existing cluster cannot be renamed.
            warn(values, "cluster");
        }
    }

    private static void warn(Values values, String key) {
        values.mistake(key)
                .ifPresent(mistake -> LOG.warn(
                        "{}{} is taken literally as {}. Unless the running cluster already uses that value: {}",
                        Keys.PREFIX,
                        key,
                        values.shown(key),
                        mistake.advice()));
    }
}
