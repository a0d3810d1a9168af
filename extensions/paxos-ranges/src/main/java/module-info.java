/** A transactional sorted map whose keys are spread over many groups. See {@link dev.multipaxos.ranges.Ranges}. */
module dev.multipaxos.ranges {
    requires static transitive org.jspecify;
    requires transitive dev.multipaxos;
    requires transitive dev.multipaxos.transport.netty;
    requires com.google.protobuf;
    requires org.slf4j;

    exports dev.multipaxos.ranges;
}
