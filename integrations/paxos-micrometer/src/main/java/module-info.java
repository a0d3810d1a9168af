/** Publishes a node's metrics to Micrometer: {@link dev.multipaxos.micrometer.PaxosMetrics}. */
@SuppressWarnings("requires-transitive-automatic") // Micrometer has no module descriptor, but its name is stable.
module dev.multipaxos.micrometer {
    requires static transitive org.jspecify;
    requires transitive dev.multipaxos;
    requires transitive micrometer.core;
    requires org.slf4j;

    exports dev.multipaxos.micrometer;
}
