package peerbench;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Scanner;
import java.util.concurrent.atomic.AtomicLong;

/**
 * One end of a bulk TCP transfer, which shows what a link can carry. The command {@code send HOST} starts an endless
 * transfer to another such process. Every command reports the bytes that this process has received.
 */
public final class PlainTcp {
    private static final int PORT = 5001;
    private static final int CHUNK_BYTES = 64 << 10;

    private PlainTcp() {}

    public static void main(String[] args) throws IOException {
        AtomicLong received = new AtomicLong();
        ServerSocket server = new ServerSocket(PORT);
        Relay.begin("receive", () -> {
            InputStream in = server.accept().getInputStream();
            byte[] chunk = new byte[CHUNK_BYTES];
            for (int count; (count = in.read(chunk)) >= 0; ) {
                received.addAndGet(count);
            }
        });
        System.out.println("@listening=true");
        Scanner commands = new Scanner(System.in, StandardCharsets.UTF_8);
        while (commands.hasNext()) {
            if (commands.next().equals("send")) {
                OutputStream out = new Socket(commands.next(), PORT).getOutputStream();
                Relay.begin("send", () -> {
                    byte[] chunk = new byte[CHUNK_BYTES];
                    while (true) {
                        out.write(chunk);
                    }
                });
            }
            System.out.println("@bytes=" + received.get());
        }
    }
}
