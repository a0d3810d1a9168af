module com.example.counter {
    requires dev.multipaxos.storage;
    requires dev.multipaxos.transport.netty;
}
