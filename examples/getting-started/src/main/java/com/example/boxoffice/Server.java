package com.example.boxoffice;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeListener;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.nio.file.Path;
import java.time.Duration;

/** Runs the member whose id is the argument. {@code -Dmembers=} overrides the default member list. */
public final class Server {

    private static final int VERSION = 1; // increment it whenever a release changes how requests are executed

    static Membership members() {
        return Membership.of(System.getProperty("members", "1=127.0.0.1:7001,2=127.0.0.1:7002,3=127.0.0.1:7003")
                .split(","));
    }

    public static void main(String[] args) {
        if (args.length != 1) {
            System.err.println("usage: java -jar box-office.jar MEMBER, which is 1, 2 or 3");
            System.exit(2);
        }
        int id = Integer.parseInt(args[0]);
        PaxosNode<Request, String> node = PaxosNode.builder(new BoxOffice(), Request.CODEC, Codec.utf8())
                .version(VERSION)
                .member(id, members())
                .storage(FileStorage.at(Path.of("data", "member-" + id)))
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
        System.out.println("member " + id + " is ready, tickets sold: " + sold + ", process: "
                + ProcessHandle.current().pid());
    }
}
