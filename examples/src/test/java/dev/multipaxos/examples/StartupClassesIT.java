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
import dev.multipaxos.transport.netty.PaxosClient;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Counts the classes that a new process loads until its first write, because they determine the cost of a start. */
@Tag("slow")
class StartupClassesIT {
    /**
     * The budget for the library's classes and lambdas. The JDK's classes are not counted, because they depend on its
     * version. The budget includes the periodic checks, which run before the first write only on a slow machine.
     */
    private static final int LIBRARY_CLASSES_MAX = 1_120;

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

    /** Starts the same members, and writes through a remote client. */
    static final class Client {
        public static void main(String[] arguments) {
            Members.start(2, arguments);
            Members.start(1, arguments);
            PaxosClient.builder(Codec.int64(), Codec.int64())
                    .servers(arguments[1], arguments[2])
                    .start()
                    .propose(1L, Duration.ofMinutes(2))
                    .join();
            Runtime.getRuntime().halt(0);
        }
    }

    private static List<String> loadedClasses(Class<?> program, Path directory) throws IOException {
        Launcher.java(program)
                .options(Launcher.SHORT_RUN)
                .options("-Xlog:class+load:file=classes.log:none")
                .directory(directory)
                .arguments(directory.toString())
                .arguments(Ports.freeAddresses(2))
                .run()
                .assertCode(0);
        return Files.readAllLines(directory.resolve("classes.log"));
    }

    /** A follower gets its first command from a client after a failover, so the linking would prolong the pause. */
    @Test
    void the_first_command_of_a_client_links_no_generated_record_method(@TempDir Path directory) throws IOException {
        assertThat(loadedClasses(Client.class, directory))
                .filteredOn(line -> line.startsWith("java.lang.runtime.ObjectMethods "))
                .isEmpty();
    }

    @Test
    void a_start_stays_within_its_budget_and_does_not_initialize_flight_recorder(@TempDir Path directory)
            throws IOException {
        List<String> classes = loadedClasses(Members.class, directory);
        long own = classes.stream()
                .filter(line -> line.startsWith("dev.multipaxos."))
                .count();
        System.out.println(own + " of " + classes.size() + " classes belong to the library");
        assertThat(own).isBetween(1L, (long) LIBRARY_CLASSES_MAX);
        assertThat(classes.stream().filter(line -> line.startsWith("jdk.jfr.internal.MetadataRepository ")))
                .isEmpty();
    }
}
