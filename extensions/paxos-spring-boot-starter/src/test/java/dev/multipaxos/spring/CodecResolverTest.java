package dev.multipaxos.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.testkit.LocalNetwork;
import dev.multipaxos.testkit.MemoryStorage;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;

class CodecResolverTest {
    record Upload(Bytes content) {}

    abstract static class First<T> implements StateMachine<List<T>, Optional<T>> {
        @Override
        public Optional<T> apply(Context at, List<T> command) {
            return command.stream().findFirst();
        }

        @Override
        public Snapshot snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) {}
    }

    static final class FirstUpload extends First<Upload> {}

    @Test
    void jsonSupportsOptionalsAndBytesInTheTypeArgumentsOfABaseClass() {
        try (PaxosNode<List<Upload>, Optional<Upload>> node = CodecResolver.builder(
                        new FirstUpload(), new DefaultListableBeanFactory())
                .member(1, Membership.of("1=one:1"))
                .storage(new MemoryStorage())
                .transport(new LocalNetwork(1).transport(1))
                .start()) {
            Upload upload = new Upload(Bytes.utf8("abc"));
            assertThat(node.propose(List.of(upload)).join()).contains(upload);
            assertThat(node.propose(List.of()).join()).isEmpty();
        }
    }
}
