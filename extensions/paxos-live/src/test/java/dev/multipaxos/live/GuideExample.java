package dev.multipaxos.live;

import dev.multipaxos.PaxosNode;
import dev.multipaxos.ranges.Ranges;

/**
 * The examples of {@code docs/guide/monitoring.md}, kept here so that the compiler checks them. The tests use free
 * ports instead of the ports in these examples.
 */
final class GuideExample {

    private GuideExample() {}

    static LivePage open(PaxosNode<?, ?> node) {
        LivePage page = LivePage.of(node, "8081", "localhost:8082", "localhost:8083");
        return page;
    }

    static RangesPage open(Ranges ranges) {
        RangesPage page = RangesPage.of(ranges, "8080");
        return page;
    }
}
