package peerbench;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.codecs.Json;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.json.JsonMapper;

/** Times the JSON codec: alone beside Jackson, and in a cluster of three beside a hand-written binary codec. */
final class JsonTimes {
    private static final int COMMANDS = 10_000;
    private static final int OUTSTANDING = 512;

    record Put(String key, String value, long version) {}

    record Tags(Set<String> tags) {}

    record Puts(Set<Put> puts) {}

    record Scores(Map<String, Long> scores) {}

    private JsonTimes() {}

    static void measure(Pairs pairs) throws Exception {
        Set<String> words =
                new Random(1).longs(1_000).mapToObj(Long::toHexString).collect(Collectors.toSet());
        encoding(pairs, "json-set", Tags.class, new Tags(words));
        encoding(
                pairs,
                "json-records",
                Puts.class,
                new Puts(words.stream().map(word -> new Put(word, "a value", 7)).collect(Collectors.toSet())));
        encoding(
                pairs,
                "json-map",
                Scores.class,
                new Scores(words.stream().collect(Collectors.toMap(word -> word, word -> (long) word.hashCode()))));
        List<PaxosNode<Put, Long>> nodes = new ArrayList<>();
        try {
            var json = cluster(pairs.folder().resolve("json"), Json.codec(Put.class), Json.codec(Long.class), nodes);
            var binary = cluster(
                    pairs.folder().resolve("binary"),
                    Codec.of(JsonTimes::encode, JsonTimes::decode),
                    Codec.int64(),
                    nodes);
            pairs.warm("json", () -> write(json), () -> write(binary));
        } finally {
            nodes.forEach(PaxosNode::close);
        }
    }

    private static <T> void encoding(Pairs pairs, String feature, Class<T> type, T value) throws Exception {
        Codec<T> codec = Json.codec(type);
        ObjectWriter jackson = JsonMapper.shared().writerFor(type);
        pairs.warm(feature, () -> codec.encodeExactly(value), () -> jackson.writeValueAsBytes(value));
    }

    private static byte[] encode(Put put) {
        byte[] key = put.key().getBytes(StandardCharsets.UTF_8);
        byte[] value = put.value().getBytes(StandardCharsets.UTF_8);
        return ByteBuffer.allocate(12 + key.length + value.length)
                .putLong(put.version())
                .putInt(key.length)
                .put(key)
                .put(value)
                .array();
    }

    private static Put decode(byte[] bytes) {
        ByteBuffer fields = ByteBuffer.wrap(bytes);
        int keyEnd = 12 + fields.getInt(8);
        return new Put(
                new String(bytes, 12, keyEnd - 12, StandardCharsets.UTF_8),
                new String(bytes, keyEnd, bytes.length - keyEnd, StandardCharsets.UTF_8),
                fields.getLong(0));
    }

    /** Starts three members, adds them to a list, and returns the leader. */
    private static PaxosNode<Put, Long> cluster(
            Path folder, Codec<Put> commands, Codec<Long> results, List<PaxosNode<Put, Long>> nodes) throws Exception {
        String[] members = PaxosSqlBank.founders();
        for (int id = 1; id <= members.length; id++) {
            nodes.add(PaxosNode.builder(new Sum(), commands, results)
                    .member(id, Membership.of(members))
                    .storage(FileStorage.at(folder.resolve("member" + id)))
                    .transport(NettyTransport.tcp())
                    .start());
        }
        write(nodes.getLast());
        return nodes.get(
                nodes.size() - members.length + nodes.getLast().status().leader() - 1);
    }

    private static void write(PaxosNode<Put, Long> node) {
        ArrayDeque<CompletableFuture<Long>> outstanding = new ArrayDeque<>();
        for (int i = 0; i < COMMANDS; i++) {
            if (outstanding.size() == OUTSTANDING) {
                outstanding.remove().join();
            }
            outstanding.add(node.propose(new Put("customer/" + i, "a value of about forty characters, no more", i)));
        }
        outstanding.forEach(CompletableFuture::join);
    }

    private static final class Sum implements StateMachine<Put, Long> {
        private long sum;

        @Override
        public Long apply(Context at, Put put) {
            return sum += put.version();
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
}
