package peerbench.etcd;

import java.io.DataInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import peerbench.Handshake;

/** The start of a gRPC connection: the HTTP/2 preface, and a {@code SETTINGS} frame in each direction. */
final class Http2Handshake implements Handshake {
    private static final int SETTINGS = 4;
    private static final String EMPTY_SETTINGS = "\0\0\0\4\0\0\0\0\0";

    @Override
    public byte[] hello() {
        return ("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + EMPTY_SETTINGS).getBytes(StandardCharsets.US_ASCII);
    }

    @Override
    public boolean readAdmission(DataInputStream in) throws IOException {
        return (in.readInt() & 0xff) == SETTINGS; // Three bytes of length precede the frame's type.
    }

    @Override
    public byte[] ping() {
        return new byte[0];
    }
}
