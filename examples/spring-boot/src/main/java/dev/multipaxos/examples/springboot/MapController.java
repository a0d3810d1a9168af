package dev.multipaxos.examples.springboot;

import dev.multipaxos.Consistency;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.StateReader;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** Serves the map over HTTP. No thread blocks, because Spring responds when the future completes. */
@RestController
class MapController {
    private final PaxosNode<Change, String> node;
    private final StateReader<ReplicatedMap> reader;

    MapController(PaxosNode<Change, String> node) {
        this.node = node;
        this.reader = node.reader(ReplicatedMap.class);
    }

    @PutMapping("/map/{key}")
    CompletableFuture<ResponseEntity<String>> put(@PathVariable String key, @RequestBody String value) {
        return node.propose(new Change(key, value)).thenApply(MapController::found);
    }

    @DeleteMapping("/map/{key}")
    CompletableFuture<ResponseEntity<String>> remove(@PathVariable String key) {
        return node.propose(new Change(key, null)).thenApply(MapController::found);
    }

    @GetMapping("/map/{key}")
    CompletableFuture<ResponseEntity<String>> get(@PathVariable String key) {
        return reader.read(Consistency.LINEARIZABLE, map -> map.get(key))
                .thenApply(value -> value == null ? ResponseEntity.notFound().build() : ResponseEntity.ok(value));
    }

    /** Responds with the previous value, or with 204 No Content if there was none. */
    private static ResponseEntity<String> found(@Nullable String before) {
        return before == null ? ResponseEntity.noContent().build() : ResponseEntity.ok(before);
    }

    /**
     * Responds with 503 if a retry is safe, or with 504 if the caller must first check whether the change was applied.
     */
    @ExceptionHandler
    ResponseEntity<String> failed(PaxosException failure) {
        HttpStatus status = failure.mayHaveBeenApplied() ? HttpStatus.GATEWAY_TIMEOUT : HttpStatus.SERVICE_UNAVAILABLE;
        return ResponseEntity.status(status).body(failure.getMessage());
    }
}
