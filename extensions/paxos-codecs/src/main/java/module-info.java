/** Codecs for JSON and Protocol Buffers. */
@SuppressWarnings("requires-transitive-automatic") // The jar of Protocol Buffers has no module descriptor.
module dev.multipaxos.codecs {
    requires static transitive org.jspecify;
    requires transitive dev.multipaxos;
    requires transitive com.fasterxml.jackson.databind;
    requires transitive com.google.protobuf;
    requires com.fasterxml.jackson.datatype.jdk8;
    requires com.fasterxml.jackson.datatype.jsr310;

    exports dev.multipaxos.codecs;
}
