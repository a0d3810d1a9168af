package dev.multipaxos.operator.backup;

import dev.multipaxos.NodeStatus;
import dev.multipaxos.PaxosException;
import dev.multipaxos.operator.ClusterSurvey;
import dev.multipaxos.operator.remote.ClusterProbe;
import dev.multipaxos.spi.EncryptionStatus;
import java.io.IOException;

/**
 * Decides whether a backup may begin if its caller has chosen neither keys nor clear text. It may if some member sends
 * its status, and no member reports keys. A silent member does not prevent the backup, which is needed most during an
 * outage. The decision is made once, so a continuous backup does not stop when a member gets keys. Owned by one thread.
 */
public final class ClearTextCheck {
    private static final String REMEDIES = "Supply keys for the backup (--keys FILE, or a BackupKeys), or choose clear"
            + " text (--clear-text, or BackupKeys.clearText())";

    private final ClusterProbe probe;
    private boolean isDecided;

    public ClearTextCheck(ClusterProbe probe, BackupSettings options) {
        this.probe = probe;
        this.isDecided = options.choice() != null;
    }

    /** Asks the members, unless the decision has been made. Fails like {@link #requireNoKeys}. */
    public void run() throws IOException {
        if (!isDecided) {
            requireNoKeys(probe.survey(id -> false, true));
            isDecided = true;
        }
    }

    /**
     * Checks the status of the members.
     *
     * @throws PaxosException.NotExecuted if a member reports keys
     * @throws PaxosException.Unavailable if no member has sent its status
     */
    public static void requireNoKeys(ClusterSurvey survey) {
        if (survey.responding().isEmpty()) {
            throw new PaxosException.Unavailable("no backup was taken, because no member has reported whether it"
                    + " encrypts its files:" + ClusterProbe.failures(survey) + "\n" + REMEDIES);
        }
        for (ClusterSurvey.Entry member : survey.members()) {
            NodeStatus status = member.status();
            if (status != null && hasKeys(status.security().encryption())) {
                throw new PaxosException.NotExecuted("no backup was taken, because "
                        + member.reachedAt() + " encrypts its files and the backup would be in clear text. "
                        + REMEDIES);
            }
        }
    }

    private static boolean hasKeys(EncryptionStatus status) {
        return !status.currentKey().isEmpty() || !status.neededKeys().isEmpty();
    }
}
