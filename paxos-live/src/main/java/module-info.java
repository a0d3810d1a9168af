/** Pages that show a cluster at work: {@link dev.multipaxos.live.LivePage}, {@link dev.multipaxos.live.RangesPage}. */
module dev.multipaxos.live {
    requires static transitive org.jspecify;
    requires static dev.multipaxos.ranges;
    requires transitive dev.multipaxos;
    requires java.net.http;
    requires org.slf4j;

    exports dev.multipaxos.live;
}
