package dev.multipaxos.examples.metadata;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.multipaxos.rocksdb.KeyRange;
import dev.multipaxos.rocksdb.RocksStateMachine;
import dev.multipaxos.rocksdb.RocksStore;
import dev.multipaxos.rocksdb.RocksTransaction;
import dev.multipaxos.rocksdb.RocksView;
import java.util.stream.Collectors;

/** Maps paths to attributes. A request is a line of text, such as {@code create /photos/1.jpg owner=ops}. */
public final class Metadata extends RocksStateMachine<String, String> {
    private static final int PAGE = 100;

    public Metadata(RocksStore store) {
        super(store);
    }

    @Override
    protected String apply(Context at, String command, RocksTransaction files) {
        String[] words = command.strip().split("\\s+", 3);
        byte[] path = word(words, 1);
        byte[] argument = word(words, 2);
        byte[] old = files.get(path);
        if (!command.strip().matches("(?s)(create|update)\\s+/.*|delete\\s+/\\S*|rename(\\s+/\\S*){2}")) {
            return "error: expected create|update /PATH ATTRIBUTES, rename /FROM /TO or delete /PATH";
        } else if (words[0].equals("create")) {
            return create(files, path, argument);
        } else if (old == null) {
            return "error: no such path";
        }
        files.delete(path);
        return switch (words[0]) {
            case "update" -> create(files, path, argument);
            case "rename" -> create(files, argument, old);
            default -> "ok";
        };
    }

    private static String create(RocksTransaction files, byte[] path, byte[] attributes) {
        if (files.get(path) != null) {
            // A failed rename must not delete the source path.
            files.rollback();
            return "error: the path exists";
        }
        files.put(path, attributes);
        return "ok";
    }

    @Override
    public String query(Context at, String query, RocksView files) {
        String[] words = query.strip().split("\\s+", 2);
        byte[] path = word(words, 1);
        return switch (words[0]) {
            case "get" -> {
                byte[] attributes = files.get(path);
                yield attributes == null ? "error: no such path" : "= " + new String(attributes, UTF_8);
            }
            case "list" ->
                files.scan(KeyRange.prefix(path))
                        .limit(PAGE)
                        .map(row -> new String(row.key(), UTF_8))
                        .collect(Collectors.joining("\n"));
            case "count" -> String.valueOf(files.scan(KeyRange.prefix(path)).count());
            default -> "error: expected get /PATH, list /PREFIX or count /PREFIX";
        };
    }

    private static byte[] word(String[] words, int index) {
        return (index < words.length ? words[index] : "").getBytes(UTF_8);
    }
}
