package dev.multipaxos.examples;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.fixtures.Launcher;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Counts the classes that a new process loads until its first write, because they determine the cost of a start. */
class StartupClassesIT {
    /**
     * The budget for the library's classes and lambdas. The JDK's classes are not counted, because they depend on its
     * version. The budget includes the periodic checks, which run before the first write only on a slow machine.
     */
    private static final int LIBRARY_CLASSES_MAX = 1_160;

    /** Starts two members, so that messages cross the network, and writes through the first one. */
    static final class Members implements StateMachine<Long, Long> {
        @Override
        public Long apply(Context context, Long command) {
            return command;
        }

        @Override
        public Snapshot snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) {}

        private static PaxosNode<Long, Long> start(int id, String[] arguments) {
            return PaxosNode.builder(new Members(), Codec.int64(), Codec.int64())
                    .member(id, Membership.of("1=" + arguments[1], "2=" + arguments[2]))
                    .storage(FileStorage.at(Path.of(arguments[0], "member-" + id))
                            .withSegmentBytes(1 << 20))
                    .transport(NettyTransport.tcp())
                    .start();
        }

        public static void main(String[] arguments) {
            start(2, arguments);
            start(1, arguments).propose(1L, Duration.ofMinutes(2)).join();
            Runtime.getRuntime().halt(0);
        }
    }

    @Test
    void a_start_stays_within_its_budget_and_does_not_initialize_flight_recorder(@TempDir Path directory)
            throws IOException {
        Launcher.java(Members.class)
                .options(Launcher.SHORT_RUN)
                .options("-Xlog:class+load:file=classes.log:none")
                .directory(directory)
                .arguments(directory.toString())
                .arguments(Ports.freeAddresses(2))
                .run()
                .assertCode(0);

        List<String> classes = Files.readAllLines(directory.resolve("classes.log"));
        long own = classes.stream()
                .filter(line -> line.startsWith("dev.multipaxos."))
                .count();
        System.out.println(own + " of " + classes.size() + " classes belong to the library");
        assertThat(own).isBetween(1L, (long) LIBRARY_CLASSES_MAX);
        assertThat(classes.stream().filter(line -> line.startsWith("jdk.jfr.internal.MetadataRepository ")))
                .isEmpty();
    }
}
