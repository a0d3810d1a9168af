package dev.multipaxos.runtime.snapshot;

import dev.multipaxos.NodeListener;
import dev.multipaxos.SnapshotTransfer;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.wire.Edge;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Records the calls that one side of a snapshot transfer makes to its node. */
final class NotingHost implements TransferHost {
    final List<Edge> said = new ArrayList<>();
    final List<Edge.SnapshotChunk> sent = new ArrayList<>();
    final List<Boolean> wanted = new ArrayList<>();
    final List<SnapshotStore.Id> toInstall = new ArrayList<>();
    final List<String> news = new ArrayList<>();
    final List<Integer> tenths = new ArrayList<>();
    boolean isFull;

    @Override
    public void say(int to, Edge edge) {
        said.add(edge);
    }

    @Override
    public boolean sendBulk(int to, Edge.SnapshotChunk chunk) {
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
    public void tell(Consumer<NodeListener> event) {
        event.accept(new NodeListener() {
            @Override
            public void snapshotTransferStarted(SnapshotTransfer transfer) {
                news.add("started " + transfer.slot());
            }

            @Override
            public void snapshotTransferProgress(SnapshotTransfer transfer) {
                tenths.add(transfer.tenths());
            }

            @Override
            public void snapshotTransferEnded(SnapshotTransfer transfer, boolean whole) {
                news.add((whole ? "whole " : "given up ") + transfer.slot());
            }
        });
    }
}
