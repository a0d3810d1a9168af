package com.example.counter;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Runs three members over TCP, with their data in the given directory, and adds 1 through each of them. */
public final class Cluster implements StateMachine<Long, Long> {
    private long sum;

    @Override
    public Long apply(Context at, Long delta) {
        sum += delta;
        return sum;
    }

    @Override
    public Snapshot snapshot() {
        long captured = sum;
        return out -> new DataOutputStream(out).writeLong(captured);
    }

    @Override
    public void restore(InputStream in) throws IOException {
        sum = new DataInputStream(in).readLong();
    }

    public static void main(String[] args) throws IOException {
        Membership members;
        try (var a = new ServerSocket(0);
                var b = new ServerSocket(0);
                var c = new ServerSocket(0)) {
            members = Membership.of(
                    "1=127.0.0.1:" + a.getLocalPort(),
                    "2=127.0.0.1:" + b.getLocalPort(),
                    "3=127.0.0.1:" + c.getLocalPort());
        }
        List<PaxosNode<Long, Long>> nodes = new ArrayList<>();
        try {
            for (int id = 1; id <= 3; id++) {
                nodes.add(PaxosNode.builder(new Cluster(), Codec.int64(), Codec.int64())
                        .member(id, members)
                        .storage(FileStorage.at(Path.of(args[0], "node-" + id)))
                        .transport(NettyTransport.tcp())
                        .start());
            }
            long total = 0;
            for (var node : nodes) {
                total = node.propose(1L, Duration.ofMinutes(2)).join();
            }
            if (total != 3) {
                throw new AssertionError("expected the sum 3, but found " + total);
            }
            System.out.println("three members agreed");
        } finally {
            nodes.forEach(PaxosNode::close);
        }
    }
}
