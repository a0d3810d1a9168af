package dev.multipaxos.runtime.replication.snapshot;

import dev.multipaxos.CheckpointStateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/** A storage engine whose state is a directory of immutable files. The tests write the files directly. */
record DirectoryMachine(Path root, List<String> verified) implements CheckpointStateMachine<Long, Long> {

    DirectoryMachine(Path root) {
        this(root, new ArrayList<>());
    }

    /** Notes the files, and fails for one whose name says so. */
    @Override
    public void verifyCheckpoint(Path checkpoint, List<Path> changed) throws IOException {
        verified.clear();
        changed.forEach(file -> verified.add(checkpoint.relativize(file).toString()));
        if (verified.contains("corrupt")) {
            throw new IOException("a file is corrupt");
        }
    }

    Path data() {
        return root.resolve("data");
    }

    void put(String name, byte[] content) throws IOException {
        Path file = data().resolve(name);
        Files.createDirectories(file.getParent());
        Files.deleteIfExists(file);
        Files.write(file, content);
    }

    static Map<Path, Bytes> contents(Path directory) throws IOException {
        Map<Path, Bytes> contents = new TreeMap<>();
        for (Path file : Directories.files(directory)) {
            contents.put(directory.relativize(file), Bytes.wrap(Files.readAllBytes(file)));
        }
        return contents;
    }

    @Override
    public Path checkpointDirectory() {
        return root.resolve("checkpoints");
    }

    @Override
    public void checkpoint(Path target) throws IOException {
        Files.createDirectory(target);
        for (Path file : immutableFiles()) {
            Path link = target.resolve(data().relativize(file));
            Files.createDirectories(link.getParent());
            Files.createLink(link, file);
        }
    }

    @Override
    public List<Path> immutableFiles() throws IOException {
        return Directories.files(data());
    }

    @Override
    public void installCheckpoint(long slot, List<Entry> entries, Path checkpoint) throws IOException {
        Directories.delete(data());
        Files.move(checkpoint, data());
    }

    @Override
    public long open(Consumer<Entry> entries) {
        return 0;
    }

    @Override
    public Long apply(Context at, Long command) {
        return command;
    }

    @Override
    public void executed(long slot, List<Entry> changed) {}

    @Override
    public long durableSlot() {
        return 0;
    }

    @Override
    public void close() {}
}
