package dev.multipaxos.testkit.guide;

import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Map;
import java.util.TreeMap;

/** The state machine of {@code docs/guide/coming-from-raft.md}, which gives each broker an id. */
final class Brokers implements StateMachine<String, Long> {

    /** Stands for an application's existing state, which can only be saved as a file. */
    private static final class Registry {
        final Map<String, Long> ids = new TreeMap<>();
        long lastId;

        Registry copy() {
            Registry copy = new Registry();
            copy.ids.putAll(ids);
            copy.lastId = lastId;
            return copy;
        }

        void saveTo(Path file) throws IOException {
            try (DataOutputStream out = new DataOutputStream(Files.newOutputStream(file))) {
                out.writeLong(lastId);
                out.writeInt(ids.size());
                for (Map.Entry<String, Long> broker : ids.entrySet()) {
                    out.writeUTF(broker.getKey());
                    out.writeLong(broker.getValue());
                }
            }
        }

        static Registry load(Path file) throws IOException {
            try (DataInputStream in = new DataInputStream(Files.newInputStream(file))) {
                Registry loaded = new Registry();
                loaded.lastId = in.readLong();
                for (int left = in.readInt(); left > 0; left--) {
                    loaded.ids.put(in.readUTF(), in.readLong());
                }
                return loaded;
            }
        }
    }

    private Registry registry = new Registry();

    @Override
    public Long apply(Context at, String broker) {
        return registry.ids.computeIfAbsent(broker, unknown -> ++registry.lastId);
    }

    @Override
    public Snapshot snapshot() {
        Registry copy = registry.copy();
        return out -> {
            Path file = Files.createTempFile("brokers", null);
            try {
                copy.saveTo(file);
                Files.copy(file, out);
            } finally {
                Files.delete(file);
            }
        };
    }

    @Override
    public void restore(InputStream in) throws IOException {
        Path file = Files.createTempFile("brokers", null);
        try {
            Files.copy(in, file, StandardCopyOption.REPLACE_EXISTING);
            registry = Registry.load(file);
        } finally {
            Files.delete(file);
        }
    }
}
