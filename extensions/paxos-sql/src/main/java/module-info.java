/** A replicated SQL database: {@link dev.multipaxos.sql.SqlDatabase}. */
module dev.multipaxos.sql {
    requires static transitive org.jspecify;
    requires transitive dev.multipaxos;
    requires transitive java.sql;
    requires transitive dev.multipaxos.transport.netty;
    requires dev.multipaxos.storage;
    requires com.google.protobuf;
    requires org.apache.commons.io;
    requires org.slf4j;
    requires org.xerial.sqlitejdbc;

    exports dev.multipaxos.sql;

    provides java.sql.Driver with
            dev.multipaxos.sql.SqlDriver;
}
