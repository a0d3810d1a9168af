/**
 * Serves web pages that show a running cluster: {@link dev.multipaxos.live.LivePage} and {@link
 * dev.multipaxos.live.RangesPage}.
 */
module dev.multipaxos.live {
    requires static transitive org.jspecify;
    requires static dev.multipaxos.ranges;
    requires transitive dev.multipaxos;
    requires java.net.http;
    requires org.slf4j;

    exports dev.multipaxos.live;
}
