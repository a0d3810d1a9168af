package com.example.boxoffice;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.NodeListener;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Runs one member. The argument selects its address from the list, which {@code -Daddresses=} overrides. */
public final class Server {

    private static final int VERSION = 1; // increment it whenever a release changes how requests are executed

    static List<String> addresses() {
        return List.of(System.getProperty("addresses", "127.0.0.1:7001,127.0.0.1:7002,127.0.0.1:7003")
                .split(","));
    }

    public static void main(String[] args) {
        if (args.length != 1) {
            System.err.println("usage: java -jar box-office.jar MEMBER, which is 1, 2 or 3");
            System.exit(2);
        }
        int number = Integer.parseInt(args[0]);
        String ownAddress = addresses().get(number - 1);
        PaxosNode<Request, String> node = PaxosNode.builder(new BoxOffice(), Request.CODEC, Codec.utf8())
                .version(VERSION)
                .cluster("box-office", addresses(), ownAddress)
                .storage(FileStorage.at(Path.of("data", "member-" + number)))
                .transport(NettyTransport.tcp())
                .listener(new NodeListener() {
                    @Override
                    public void stopped(Throwable cause) {
                        System.exit(1); // the node has stopped and has logged the cause
                    }
                })
                .start();
        Runtime.getRuntime().addShutdownHook(new Thread(node::close));

        int sold = node.reader(BoxOffice.class)
                .read(Consistency.LINEARIZABLE, BoxOffice::sold, Duration.ofDays(1)) // waits for a leader
                .join();
        System.out.println("member " + number + " is ready, tickets sold: " + sold + ", process: "
                + ProcessHandle.current().pid());
    }
}
