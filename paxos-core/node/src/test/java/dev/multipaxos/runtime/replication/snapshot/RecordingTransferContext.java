package dev.multipaxos.runtime.replication.snapshot;

import dev.multipaxos.NodeListener;
import dev.multipaxos.SnapshotTransfer;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.wire.peer.ControlMessage;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/** Records the calls that one side of a snapshot transfer makes to its node. */
final class RecordingTransferContext implements TransferContext {
    final List<ControlMessage> controlMessages = new ArrayList<>();
    final List<ControlMessage.SnapshotChunk> sent = new ArrayList<>();
    final List<Boolean> wanted = new ArrayList<>();
    final List<SnapshotStore.Id> toInstall = new ArrayList<>();
    final List<String> listenerEvents = new ArrayList<>();
    final List<Integer> tenths = new ArrayList<>();
    final Set<Integer> unreachable = new HashSet<>();
    boolean isFull;

    @Override
    public boolean isReachable(int member) {
        return !unreachable.contains(member);
    }

    @Override
    public void sendMessage(int to, ControlMessage controlMessage) {
        controlMessages.add(controlMessage);
    }

    @Override
    public boolean sendBulk(int to, ControlMessage.SnapshotChunk chunk) {
        if (!isFull) {
            sent.add(chunk);
        }
        return !isFull;
    }

    @Override
    public void takeSnapshot(boolean again) {
        wanted.add(again);
    }

    @Override
    public void install(SnapshotStore.Id id) {
        toInstall.add(id);
    }

    @Override
    public void notifyListener(Consumer<NodeListener> event) {
        event.accept(new NodeListener() {
            @Override
            public void snapshotTransferStarted(SnapshotTransfer transfer) {
                listenerEvents.add("started " + transfer.slot());
            }

            @Override
            public void snapshotTransferProgress(SnapshotTransfer transfer) {
                tenths.add(transfer.tenths());
            }

            @Override
            public void snapshotTransferEnded(SnapshotTransfer transfer, boolean whole) {
                listenerEvents.add((whole ? "whole " : "given up ") + transfer.slot());
            }
        });
    }
}
