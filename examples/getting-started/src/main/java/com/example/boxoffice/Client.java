package com.example.boxoffice;

import com.example.boxoffice.Request.Action;
import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.transport.netty.PaxosClient;
import java.util.Locale;

/** Sends one request: {@code book SEAT GUEST}, {@code cancel SEAT GUEST} or {@code ask SEAT}. */
public final class Client {

    public static void main(String[] args) {
        boolean asks = args.length == 2 && args[0].equals("ask");
        boolean changes = args.length == 3 && (args[0].equals("book") || args[0].equals("cancel"));
        if (!asks && !changes) {
            System.err.println("usage: book SEAT GUEST, cancel SEAT GUEST or ask SEAT");
            System.exit(2);
        }
        Action action = Action.valueOf(args[0].toUpperCase(Locale.ROOT));
        Request request = new Request(action, args[1], asks ? "" : args[2]);
        String[] servers = Server.addresses().toArray(String[]::new);
        try (PaxosClient<Request, String> client = PaxosClient.builder(Request.CODEC, Codec.utf8())
                .servers(servers)
                .start()) {
            String answer = asks
                    ? client.read(Consistency.LINEARIZABLE, request).join()
                    : client.propose(request).join();
            System.out.println(answer);
        }
    }
}
