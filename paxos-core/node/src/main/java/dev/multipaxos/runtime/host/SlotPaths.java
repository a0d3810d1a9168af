package dev.multipaxos.runtime.host;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Message;
import dev.multipaxos.driver.OutOfLine;
import dev.multipaxos.runtime.replication.peer.Handshake;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import dev.multipaxos.wire.peer.ControlMessage;
import dev.multipaxos.wire.peer.Envelope;
import dev.multipaxos.wire.peer.PeerCodec;
import dev.multipaxos.wire.peer.PeerFrames;
import org.jspecify.annotations.Nullable;

/**
 * Passes proposals, votes and heartbeats directly to the groups that are on the fast path ({@link SlotPath}). This
 * class makes the checks that are the same for all groups. Any frame that it declines takes the ordinary path, which
 * reports invalid frames. Owned by the loop.
 */
final class SlotPaths implements PeerFrames {
    private static final int CAPACITY = 1 << 14;

    private final @Nullable SlotPath[] byId = new SlotPath[CAPACITY];
    private final Handshake hosts;

    private boolean isEnabled;
    private int sender; // The host that sent the current frame.
    private boolean isHandled;

    SlotPaths(Handshake hosts) {
        this.hosts = hosts;
    }

    /**
     * Enables or disables all paths. The fast path skips a group's admission control (its checks of backlog and disk
     * space), so the paths may be enabled only while the host can accept values without those checks.
     */
    void enable(boolean now) {
        isEnabled = now;
    }

    /**
     * Adds a path to a table that is indexed by the low bits of the group id. If the path displaces that of another
     * group, that group's frames take the ordinary path from now on.
     */
    void add(SlotPath path) {
        byId[path.group() & (CAPACITY - 1)] = path;
    }

    void remove(SlotPath path) {
        int index = path.group() & (CAPACITY - 1);
        if (path.equals(byId[index])) {
            byId[index] = null;
        }
    }

    /** {@return whether the frame was handled} */
    boolean offer(int fromHost, int group, Bytes frame) {
        if (!isEnabled || byId[group & (CAPACITY - 1)] == null) {
            return false;
        }
        sender = fromHost;
        isHandled = false;
        try {
            PeerCodec.decode(frame, this);
        } catch (WireException e) {
            return false;
        }
        return isHandled;
    }

    @Override
    public void onMessage(Envelope envelope, Message message) {
        SlotPath path = byId[envelope.group() & (CAPACITY - 1)];
        isHandled = path != null
                && Placement.hostOf(envelope.from()) == sender
                && hosts.admitsStorage(sender, envelope)
                && OutOfLine.get(() -> path.offer(envelope, message));
    }

    @Override
    public void onControlMessage(Envelope envelope, ControlMessage controlMessage) {}
}
