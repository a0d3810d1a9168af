package dev.multipaxos.locks;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/** A TCP proxy. After 64 KiB, a connection delivers only 20 bytes per second until the test releases it. */
final class ThrottlingProxy implements AutoCloseable {
    private static final int FAST_BYTES = 64 << 10;

    final CountDownLatch throttled = new CountDownLatch(1);
    final CountDownLatch released = new CountDownLatch(1);

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final ServerSocket listener;
    private final URI target;

    ThrottlingProxy(String address, String target) throws IOException {
        URI own = URI.create("tcp://" + address);
        this.listener = new ServerSocket(own.getPort(), 0, InetAddress.getByName(own.getHost()));
        this.target = URI.create("tcp://" + target);
        threads.execute(this::accept);
    }

    private void accept() {
        try {
            while (true) {
                Socket client = listener.accept();
                Socket server = new Socket(target.getHost(), target.getPort());
                threads.execute(() -> copy(client, server));
                threads.execute(() -> copy(server, client));
            }
        } catch (IOException e) {
            threads.shutdownNow(); // The proxy or its target was closed.
        }
    }

    private void copy(Socket from, Socket to) {
        byte[] buffer = new byte[8 << 10];
        try (from;
                to) {
            long total = 0;
            for (int count = 0; count >= 0; ) {
                to.getOutputStream().write(buffer, 0, count);
                total += count;
                boolean isFast = total < FAST_BYTES || awaitRelease();
                count = from.getInputStream().read(buffer, 0, isFast ? buffer.length : 1);
            }
        } catch (IOException | InterruptedException e) {
            // The connection has ended, and both sockets are closed.
        }
    }

    private boolean awaitRelease() throws InterruptedException {
        throttled.countDown();
        return released.await(50, TimeUnit.MILLISECONDS);
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
