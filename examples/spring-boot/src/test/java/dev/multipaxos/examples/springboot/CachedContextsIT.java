package dev.multipaxos.examples.springboot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.PaxosNode;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.context.TestPropertySource;

/** Shows the properties for tests. Each context that Spring caches has its own cluster of one member. */
@SpringBootTest(
        webEnvironment = SpringBootTest.WebEnvironment.NONE,
        properties = {
            "multipaxos.addresses=localhost:0",
            "multipaxos.directory=",
            "multipaxos.timing.call-deadline=5m",
            "map.audit-log=target/audit.log"
        })
@Tag("extended")
class CachedContextsIT {
    private static final Change PUT = new Change(Change.Kind.PUT, "colour", "red", null);
    private static final List<PaxosNode<Change, String>> EARLIER = new CopyOnWriteArrayList<>();

    abstract static class Context {
        @Test
        void the_cluster_is_empty_and_those_of_other_contexts_still_run(@Autowired PaxosNode<Change, String> node) {
            assertThat(node.propose(PUT).join()).isNull();
            for (PaxosNode<Change, String> earlier : EARLIER) {
                assertThat(earlier.propose(PUT).join()).isEqualTo("red");
            }
            EARLIER.add(node);
        }
    }

    @Nested
    class First extends Context {}

    @Nested
    @TestPropertySource(properties = "map.lock-timeout=1m")
    class WithOtherProperties extends Context {}
}
