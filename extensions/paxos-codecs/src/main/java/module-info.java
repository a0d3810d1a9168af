/** Codecs for JSON and Protocol Buffers. */
@SuppressWarnings("requires-transitive-automatic") // The jar of Protocol Buffers has no module descriptor.
module dev.multipaxos.codecs {
    requires static transitive org.jspecify;
    requires transitive dev.multipaxos;
    requires transitive tools.jackson.databind;
    requires transitive com.google.protobuf;

    exports dev.multipaxos.codecs;
}
