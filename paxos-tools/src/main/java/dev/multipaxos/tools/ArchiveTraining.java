package dev.multipaxos.tools;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import dev.multipaxos.transport.netty.Tls;
import dev.multipaxos.util.OwnerOnly;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.Writer;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import picocli.CommandLine;

/**
 * The run from which {@code class-archive.sh} learns which classes to archive. It builds a command's help, and writes
 * through a temporary cluster with TLS on the loopback interface. The arguments are an empty data directory and the
 * class of the command.
 */
final class ArchiveTraining {
    private static final int MEMBERS = 3;
    private static final Duration DEADLINE = Duration.ofMinutes(5); // The run has the lowest priority.

    private ArchiveTraining() {}

    private static final class Counter implements StateMachine<Long, Long> {
        private long sum;

        @Override
        public Long apply(Context context, Long command) {
            sum += command;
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
    }

    public static void main(String[] arguments) throws IOException, ClassNotFoundException {
        PrintWriter nowhere = new PrintWriter(Writer.nullWriter());
        CommandLine command =
                new CommandLine(Class.forName(arguments[1])).setOut(nowhere).setErr(nowhere);
        command.execute("--help");
        String secret = UUID.randomUUID().toString();
        List<String> addresses = freeAddresses();
        String[] members = new String[MEMBERS];
        for (int id = 1; id <= MEMBERS; id++) {
            members[id - 1] = id + "=" + addresses.get(id - 1);
        }
        List<PaxosNode<Long, Long>> nodes = new ArrayList<>();
        try {
            for (int id = 1; id <= MEMBERS; id++) {
                nodes.add(PaxosNode.builder(new Counter(), Codec.int64(), Codec.int64())
                        .member(id, Membership.of(members))
                        .storage(FileStorage.at(Path.of(arguments[0], "member-" + id))
                                .withSegmentBytes(1 << 20))
                        .transport(NettyTransport.tls(Tls.secret(secret)))
                        .start());
            }
            for (PaxosNode<Long, Long> node : nodes) {
                node.propose(1L, DEADLINE).join();
                node.status().health();
            }
            try (PaxosClient<Long, Long> client = PaxosClient.builder(Codec.int64(), Codec.int64())
                    .servers(addresses.toArray(String[]::new))
                    .tls(Tls.secret(secret))
                    .deadline(DEADLINE)
                    .start()) {
                client.propose(1L).join();
            }
            if (arguments[1].equals(Paxos.class.getName())) {
                Path file = OwnerOnly.writeString(Path.of(arguments[0], "secret"), secret);
                command.execute("status", "--at", addresses.getFirst(), "--secret-file", file.toString());
            }
        } finally {
            nodes.forEach(PaxosNode::close);
        }
    }

    private static List<String> freeAddresses() throws IOException {
        List<ServerSocket> sockets = new ArrayList<>();
        try {
            while (sockets.size() < MEMBERS) {
                sockets.add(new ServerSocket(0, 1, InetAddress.getByAddress(new byte[] {127, 0, 0, 1})));
            }
            return sockets.stream()
                    .map(socket -> "127.0.0.1:" + socket.getLocalPort())
                    .toList();
        } finally {
            for (ServerSocket socket : sockets) {
                socket.close();
            }
        }
    }
}
