package dev.multipaxos.sql.machine;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import dev.multipaxos.Codec;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.sql.proto.SqlProto.Commit;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.proto.SqlProto.Step;

/**
 * Encodes requests and responses. Any request that decodes is safe to execute, although the state machine may reject
 * it.
 */
public final class SqlCodec {
    public static final Codec<Request> REQUESTS = new Codec<>() {
        @Override
        public Bytes encode(Request request) {
            return Bytes.wrap(request.toByteArray());
        }

        @Override
        public Request decode(Bytes bytes) {
            Request request;
            try {
                request = Request.parseFrom(
                        UnsafeByteOperations.unsafeWrap(bytes.array(), bytes.offset(), bytes.length()));
            } catch (InvalidProtocolBufferException e) {
                throw new IllegalArgumentException("not a valid request to a SQL database: " + e.getMessage(), e);
            }
            switch (request.getKindCase()) {
                case COMMIT -> check(request.getCommit());
                case MIGRATE, REHEARSE, UPGRADE, CHUNK, BATCH, CALL -> {}
                case KIND_NOT_SET ->
                    throw new IllegalArgumentException(
                            "not a valid request to a SQL database, or one from a later version of paxos-sql");
            }
            return request;
        }
    };

    public static final Codec<Reply> RESULTS = new Codec<>() {
        @Override
        public Bytes encode(Reply result) {
            return Bytes.wrap(result.toByteArray());
        }

        @Override
        public Reply decode(Bytes bytes) {
            try {
                return Reply.parseFrom(UnsafeByteOperations.unsafeWrap(bytes.array(), bytes.offset(), bytes.length()));
            } catch (InvalidProtocolBufferException e) {
                throw new IllegalArgumentException("not a valid response of a SQL database: " + e.getMessage(), e);
            }
        }
    };

    private SqlCodec() {}

    private static void check(Commit commit) {
        for (Step step : commit.getStepsList()) {
            boolean makesSense = !step.hasKey()
                    ? !step.getDeleted()
                            && step.getColumnsCount() == 0
                            && step.getBefore().isEmpty()
                    : step.getColumnsCount() == step.getValuesCount()
                            && !(step.getDeleted() && step.getValuesCount() > 0);
            if (!makesSense) {
                throw new IllegalArgumentException("a step of a transaction is malformed: " + step);
            }
        }
    }
}
