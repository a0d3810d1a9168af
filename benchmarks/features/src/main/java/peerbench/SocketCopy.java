package peerbench;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.FutureTask;

/** The reference for bulk transfers. It sends a file through a socket, and makes the copy durable. */
final class SocketCopy {

    private SocketCopy() {}

    static Pairs.Timed of(Path source) {
        Path copy = source.resolveSibling("copy");
        return Pairs.afterDeleting(copy, Pairs.timed(() -> copy(source, copy)));
    }

    private static void copy(Path source, Path copy) throws Exception {
        try (ServerSocketChannel server =
                        ServerSocketChannel.open().bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
                SocketChannel in = SocketChannel.open(server.getLocalAddress());
                FileChannel target = FileChannel.open(copy, CREATE, WRITE)) {
            FutureTask<Long> sent = new FutureTask<>(() -> {
                try (SocketChannel out = server.accept()) {
                    return Files.copy(source, Channels.newOutputStream(out));
                }
            });
            Thread.ofPlatform().start(sent);
            for (ByteBuffer buffer = ByteBuffer.allocateDirect(1 << 20); in.read(buffer.clear()) >= 0; ) {
                for (buffer.flip(); buffer.hasRemaining(); ) {
                    target.write(buffer);
                }
            }
            target.force(true);
            Options.require(sent.get() == target.size(), "the copy is incomplete");
        }
    }
}
