/** Publishes a node's metrics to Micrometer: {@link dev.multipaxos.micrometer.PaxosMetrics}. */
// Micrometer has no module descriptor, but its module name is stable.
@SuppressWarnings("requires-transitive-automatic")
module dev.multipaxos.micrometer {
    requires static transitive org.jspecify;
    requires transitive dev.multipaxos;
    requires transitive micrometer.core;
    requires org.slf4j;

    exports dev.multipaxos.micrometer;
}
