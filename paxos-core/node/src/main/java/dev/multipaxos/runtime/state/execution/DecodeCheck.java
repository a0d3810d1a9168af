package dev.multipaxos.runtime.state.execution;

import dev.multipaxos.Codec;
import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.loop.InterruptFlag;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Checks that every member can decode a command. The check runs before the command enters the log, because a member
 * stops at a chosen command that it cannot decode. A client can send arbitrary bytes, and may run a newer version of
 * the application than some members. Any thread may use this class, just as any thread may call the codec.
 */
public final class DecodeCheck {
    private final Codec<?> commandCodec;
    private final ClusterFeatureLevels levels;
    private final boolean isFast;

    DecodeCheck(Codec<?> commandCodec, ClusterFeatureLevels levels) {
        this.commandCodec = commandCodec;
        this.levels = levels;
        this.isFast = commandCodec.isCheap();
    }

    /**
     * Checks a command against the cluster's version.
     *
     * @param node this node's id, for the error message
     * @param payload the encoded command
     * @return why the command must not enter the log; null if it may
     */
    public @Nullable String problem(int node, Bytes payload) {
        return problem(commandCodec, node, payload, levels.now().version());
    }

    /**
     * Checks that this node can decode a forwarded command. The sender has already compared the command with the
     * cluster version, and may have executed a version change that this node has not executed yet.
     */
    public @Nullable String problemOfForwarded(int node, Bytes payload) {
        return problem(commandCodec, node, payload, levels.ownVersion());
    }

    /** {@return why a version of the application cannot decode a command; null if it can} */
    static @Nullable String problem(Codec<?> commandCodec, int node, Bytes payload, int version) {
        String why;
        // this may be an application thread, whose interrupt flag must be preserved
        boolean interrupted = InterruptFlag.clear();
        try {
            if (commandCodec.decodeAtVersion(payload, version) != null
                    || !Objects.equals(payload, commandCodec.encodeNull())) {
                return null;
            }
            why = "they decode to null, which is allowed only for a result";
        } catch (PaxosException.NotExecuted tooNew) {
            return tooNew.getMessage() + ". The cluster has not reached that version yet. Start every member with it"
                    + " (the setting `version`), and propose the command after the cluster version has risen";
        } catch (Throwable thrown) { // the bytes are at fault, for example if deep nesting overflows the stack
            String replaced = ReplacedJar.remedy(thrown).strip();
            why = thrown + (replaced.isEmpty() ? "" : ". " + replaced);
        } finally {
            InterruptFlag.restore(interrupted);
        }
        return "the command's " + payload.length() + " bytes cannot be decoded at node " + node + ": " + why;
    }

    /**
     * {@return whether {@link #problem} is fast for every command, and so may be called on the event loop} See {@link
     * Codec#isCheap}.
     */
    public boolean isFast() {
        return isFast;
    }
}
