/** Auto-configuration for Spring Boot. */
@SuppressWarnings("requires-transitive-automatic") // Spring's jars have no module descriptors.
module dev.multipaxos.spring {
    requires static transitive org.jspecify;
    requires transitive dev.multipaxos.settings;
    requires dev.multipaxos.codecs;
    requires dev.multipaxos.micrometer;
    requires static dev.multipaxos.rocksdb;
    requires static dev.multipaxos.sql;
    requires java.sql;
    requires org.slf4j;
    requires spring.aop;
    requires spring.beans;
    requires spring.boot;
    requires static spring.boot.actuator;
    requires static spring.boot.health;
    requires transitive spring.boot.autoconfigure;
    requires transitive spring.context;
    requires spring.core;

    exports dev.multipaxos.spring;

    opens dev.multipaxos.spring;
}
