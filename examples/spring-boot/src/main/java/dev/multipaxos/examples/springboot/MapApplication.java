package dev.multipaxos.examples.springboot;

import dev.multipaxos.PaxosNode;
import dev.multipaxos.Watch;
import dev.multipaxos.locks.Locks;
import java.time.Duration;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;

/** One member of a replicated map, with a REST API. The library's starter provides the node and the RocksDB store. */
@SpringBootApplication
public class MapApplication {

    /**
     * Starts the application.
     *
     * @param args Spring's arguments, for example {@code --map.node=1}, from which {@code application.properties}
     *     derives the member's address, its data directory and the HTTP port
     */
    public static void main(String[] args) {
        SpringApplication.run(MapApplication.class, args);
    }

    @Bean
    Watch expiry(PaxosNode<Change, String> node) {
        return node.whileLeading(term -> Expiry.run(term, node.reader(ReplicatedMap.class)));
    }

    @Bean
    Watch audit(PaxosNode<Change, String> node, AuditLog log) {
        return node.whileLeading(term -> term.changeFeed().subscribe(AuditLog.CURSOR, log::append));
    }

    @Bean
    Locks locks(PaxosNode<Change, String> node, @Value("${map.lock-timeout}") Duration timeout) {
        return Locks.on(node).sessionTimeout(timeout).start();
    }
}
