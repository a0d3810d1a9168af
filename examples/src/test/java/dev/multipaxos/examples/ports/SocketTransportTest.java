package dev.multipaxos.examples.ports;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.testkit.contract.TransportClient;
import dev.multipaxos.testkit.contract.TransportContract;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;

/** Runs the contract tests on {@link SocketTransport}. */
@Tag("extended")
class SocketTransportTest extends TransportContract {

    @Override
    protected Transport newTransport(int node) {
        return new SocketTransport();
    }

    @Override
    protected boolean canAsk() {
        return true;
    }

    @Override
    protected boolean canDisconnect() {
        return true;
    }

    @Override
    protected TransportClient dialAsClient(int port, Bytes hello, Consumer<Bytes> frames) throws IOException {
        Client client = new Client(new Socket(InetAddress.getLoopbackAddress(), port));
        client.send(Bytes.utf8("ordinary"));
        client.send(hello);
        client.read(); // the refusal, if any
        client.read(); // the node's hello
        new Thread(() -> client.readAll(frames), "test-client").start();
        return client;
    }

    private record Client(Socket socket) implements TransportClient {
        Bytes read() throws IOException {
            DataInputStream in = new DataInputStream(socket.getInputStream());
            return Bytes.wrap(in.readNBytes(in.readInt()));
        }

        void readAll(Consumer<Bytes> frames) {
            try {
                while (true) {
                    frames.accept(read());
                }
            } catch (IOException e) {
                // One of the two sides has closed the connection.
            }
        }

        @Override
        public void send(Bytes frame) throws IOException {
            DataOutputStream out = new DataOutputStream(socket.getOutputStream());
            out.writeInt(frame.length());
            out.write(frame.toArray());
        }

        @Override
        public void close() throws IOException {
            socket.close();
        }
    }
}
