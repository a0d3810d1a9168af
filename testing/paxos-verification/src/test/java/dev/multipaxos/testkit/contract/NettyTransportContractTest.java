package dev.multipaxos.testkit.contract;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.transport.netty.NettyOptions;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Runs the transport contract (the test suite that every transport must pass) on the Netty transport over loopback. The
 * test client implements the framing that {@code docs/internals/transport.md} describes.
 */
@Isolated("the contract inspects all threads")
@Tag("oldest-libraries")
class NettyTransportContractTest extends TransportContract {

    @Override
    protected Transport newTransport(int node) {
        return NettyTransport.tcp(NettyOptions.defaults().withReconnect(Duration.ofMillis(5), Duration.ofMillis(50)));
    }

    @Override
    protected boolean mayOutliveClose(Thread thread) {
        return thread.getName().startsWith("globalEventExecutor"); // Netty's global thread, which exits by itself
    }

    @Override
    protected boolean canDisconnect() {
        return true;
    }

    @Override
    protected boolean canAsk() {
        return true;
    }

    @Override
    protected TransportClient dialAsClient(int port, Bytes hello, Consumer<Bytes> frames) throws IOException {
        return new Client(port, hello, frames);
    }

    /** Waits for the default handshake timeout of 5 s. */
    @Test
    @Tag("extended")
    @Override
    @SuppressWarnings("JUnitMethodInvoked") // The override only adds the tag.
    void a_handshake_without_a_response_times_out() throws Exception {
        super.a_handshake_without_a_response_times_out();
    }

    private static final class Client implements TransportClient {
        private static final int HELLO = 1;
        private static final int DATA = 3;

        private final Socket socket;
        private final DataOutputStream out;
        private final Thread reader;

        Client(int port, Bytes hello, Consumer<Bytes> frames) throws IOException {
            socket = new Socket(InetAddress.getLoopbackAddress(), port);
            out = new DataOutputStream(socket.getOutputStream());
            write(HELLO, hello);
            // Data may be sent only after the handshake, so the client first reads the handshake response here.
            DataInputStream in = new DataInputStream(socket.getInputStream());
            reader = new Thread(() -> read(in, frames), "contract-client");
            int kind = frame(in, frame -> {});
            if (kind == HELLO) {
                reader.start();
            }
        }

        private static int frame(DataInputStream in, Consumer<Bytes> frames) throws IOException {
            int length = in.readInt();
            in.readInt();
            byte[] kindAndBody = new byte[length - 4];
            in.readFully(kindAndBody);
            if (kindAndBody[0] == DATA) {
                frames.accept(Bytes.wrap(kindAndBody, 1, length - 5));
            }
            return kindAndBody[0];
        }

        private static void read(DataInputStream in, Consumer<Bytes> frames) {
            try {
                while (true) {
                    frame(in, frames);
                }
            } catch (IOException e) {
                // One of the two sides has closed the connection.
            }
        }

        private void write(int kind, Bytes body) throws IOException {
            ByteBuffer frame = ByteBuffer.allocate(9 + body.length()).putInt(5 + body.length());
            frame.putInt(0).put((byte) kind).put(body.toByteBuffer());
            CRC32C crc = new CRC32C();
            crc.update(frame.array(), 8, 1 + body.length());
            out.write(frame.putInt(4, (int) crc.getValue()).array());
        }

        @Override
        public void send(Bytes frame) throws IOException {
            write(DATA, frame);
        }

        @Override
        public void close() throws IOException {
            socket.close();
            try {
                reader.join();
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        }
    }
}
