package dev.multipaxos.transport.netty;

import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;

/**
 * A socket that discards writes after the server has closed the connection. In TLS 1.3 a server may reject a client and
 * close while the client is still writing. With this socket, the client always goes on to read the server's alert,
 * instead of sometimes failing with a broken pipe.
 */
final class LateWriteSocket extends Socket {

    LateWriteSocket(int port) throws IOException {
        super(InetAddress.getLoopbackAddress(), port);
    }

    @Override
    public OutputStream getOutputStream() throws IOException {
        OutputStream out = super.getOutputStream();
        return new OutputStream() {
            @Override
            public void write(int value) throws IOException {
                write(new byte[] {(byte) value}, 0, 1);
            }

            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                try {
                    out.write(bytes, offset, length);
                } catch (SocketException closedByServer) {
                    // The next read reports why the server closed the connection.
                }
            }
        };
    }
}
