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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks which classes a new process loads until its first write. */
@Tag("slow")
class StartupClassesIT {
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

        private static PaxosNode<Long, Long> start(int id, String directory, Membership members) {
            return PaxosNode.builder(new Members(), Codec.int64(), Codec.int64())
                    .member(id, members)
                    .storage(FileStorage.at(Path.of(directory, "member-" + id)).withSegmentBytes(1 << 20))
                    .transport(NettyTransport.tcp())
                    .start();
        }

        public static void main(String[] arguments) {
            Membership members = Membership.of("1=" + arguments[1], "2=" + arguments[2]);
            start(2, arguments[0], members);
            start(1, arguments[0], members).propose(1L, Duration.ofMinutes(2)).join();
            Runtime.getRuntime().halt(0);
        }
    }

    /** Starts one member, writes through it, and closes it. */
    static final class LoneMember {
        public static void main(String[] arguments) {
            try (PaxosNode<Long, Long> node = Members.start(1, arguments[0], Membership.of("1=" + arguments[1]))) {
                node.propose(1L, Duration.ofMinutes(2)).join();
            }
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
        List<String> classes = Files.readAllLines(directory.resolve("classes.log"));
        assertThat(classes).anyMatch(line -> line.startsWith("dev.multipaxos.PaxosNode "));
        return classes;
    }

    @Test
    void a_start_does_not_initialize_flight_recorder(@TempDir Path directory) throws IOException {
        assertThat(loadedClasses(Members.class, directory))
                .noneMatch(line -> line.startsWith("jdk.jfr.internal.MetadataRepository "));
    }

    /** The JDK would keep the record's class, and with it the class loader of the closed application. */
    @Test
    void a_lone_member_links_no_generated_record_method(@TempDir Path directory) throws IOException {
        assertThat(loadedClasses(LoneMember.class, directory))
                .noneMatch(line -> line.startsWith("java.lang.runtime.ObjectMethods "));
    }
}
