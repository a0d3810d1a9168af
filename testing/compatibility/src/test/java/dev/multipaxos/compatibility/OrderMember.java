package dev.multipaxos.compatibility;

import com.google.protobuf.Duration;
import com.google.protobuf.Int64Value;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import com.google.protobuf.UnknownFieldSet;
import dev.multipaxos.ChangeFeed;
import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.GroupType;
import dev.multipaxos.LocalGroup;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.Timing;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.codecs.Protobuf;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.BufferedReader;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * A node or host that adds up orders, and prints one line for each line of its input. It uses only the API of the
 * release 8685de0a2. An order has a price in field 1, and in the later schema a discount in field 2. The system
 * properties {@code host} and {@code discounts} select the kind of member and the schema.
 */
final class OrderMember {
    static final String GROUP = "orders";

    private static final Timing PATIENT = Timing.defaults().withCallDeadline(java.time.Duration.ofSeconds(60));

    private static final class Total implements StateMachine<Message, Long> {
        private long total;

        @Override
        public Long apply(Context at, Message order) {
            total += order instanceof Duration later
                    ? later.getSeconds() - later.getNanos()
                    : ((Int64Value) order).getValue();
            return total;
        }

        @Override
        public Long query(Context at, Message any) {
            return total;
        }

        @Override
        public Snapshot snapshot() {
            long captured = total;
            return out -> new DataOutputStream(out).writeLong(captured);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            total = new DataInputStream(in).readLong();
        }
    }

    private OrderMember() {}

    /** {@return the codec of a schema} Two well-known types have the fields that the schemas need. */
    @SuppressWarnings("unchecked")
    static Codec<Message> codec(boolean hasDiscounts) {
        Parser<? extends Message> parser = hasDiscounts ? Duration.parser() : Int64Value.parser();
        return Protobuf.codec((Parser<Message>) parser);
    }

    /** {@return an order for 100, with the value 30 in another field unless its number is 0} */
    static Bytes order(int field) {
        UnknownFieldSet.Builder fields = UnknownFieldSet.newBuilder().mergeVarintField(1, 100);
        if (field != 0) {
            fields.mergeVarintField(field, 30);
        }
        return Bytes.wrap(fields.build().toByteArray());
    }

    /** Runs a member. The arguments are the member's id, the list of all members, and the member's data directory. */
    public static void main(String[] arguments) throws IOException {
        int id = Integer.parseInt(arguments[0]);
        Membership members = Membership.of(arguments[1].split(","));
        FileStorage storage = FileStorage.at(Path.of(arguments[2])).withSegmentBytes(256 << 10);
        Codec<Message> codec = codec(Boolean.getBoolean("discounts"));
        if (Boolean.getBoolean("host")) {
            var type = GroupType.of(GROUP, name -> new Total(), codec, Codec.int64());
            try (PaxosHost host = PaxosHost.builder()
                    .types(type)
                    .member(id, members)
                    .storage(storage)
                    .timing(PATIENT)
                    .transport(NettyTransport.tcp())
                    .start()) {
                serve(
                        () -> host.create(type, GROUP).join(),
                        () -> host.group(type, GROUP).snapshot(),
                        codec);
            }
            return;
        }
        try (var node = PaxosNode.builder(new Total(), codec, Codec.int64())
                .member(id, members)
                .storage(storage)
                .timing(PATIENT)
                .transport(NettyTransport.tcp())
                .start()) {
            serve(() -> node, node::snapshot, codec);
        }
    }

    private static void serve(
            Supplier<LocalGroup<Message, Long>> group, Supplier<CompletableFuture<Long>> snapshot, Codec<Message> codec)
            throws IOException {
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            String[] words = line.split(" ", -1);
            try {
                CompletableFuture<?> result = switch (words[0]) {
                    case "propose" -> group.get().propose(codec.decode(order(Integer.parseInt(words[1]))));
                    case "total" ->
                        group.get().reader(Total.class).read(Consistency.LINEARIZABLE, state -> state.total);
                    case "snapshot" -> snapshot.get().thenApply(slot -> "done");
                    case "cursor" ->
                        group.get()
                                .changeFeed()
                                .openCursor("all")
                                .thenApply(ChangeFeed.Cursor::position)
                                .thenApply(ChangeFeed.Position::slot);
                    default -> throw new IllegalArgumentException(line);
                };
                System.out.println(result.join());
            } catch (RuntimeException e) {
                System.out.println(e);
            }
        }
    }
}
