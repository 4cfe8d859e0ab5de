package io.lumeo.cluster.network;

import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.SoftwareVersion;
import io.lumeo.cluster.protocol.files.FileListingPage;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.json.JsonTypes;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import java.lang.foreign.MemorySegment;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Turns requests and replies into frames and back. The five messages of the data path and file
/// listings are packed by hand. All others are JSON by [JsonRecordMapper], with a `MemorySegment`
/// as the frame's data.
final class RpcMessageCodec {
  private static final byte[] EMPTY = {};
  private static final String REQUEST = "request";
  private static final Map<String, Class<?>> REQUESTS =
      JsonTypes.subtypes(ClusterRequest.class).stream()
          .collect(Collectors.toUnmodifiableMap(RpcMessageCodec::name, type -> type));

  record Failure(
      ClusterException.Code code, String message, @Nullable String leader, List<Remedy> remedies) {}

  private RpcMessageCodec() {}

  static RpcFrame request(long id, ClusterRequest<?> request) {
    return request(id, request, WireSchema.CURRENT);
  }

  static RpcFrame request(long id, ClusterRequest<?> request, WireSchema schema) {
    if (request instanceof DatanodeRequest.Write write) {
      var body =
          pack(
              write.pid(),
              write.generation(),
              write.sequence(),
              write.offset(),
              write.flush() ? 1 : 0);
      return new RpcFrame(RpcFrame.Kind.WRITE, id, body, write.data());
    }
    if (request instanceof DatanodeRequest.Flush flush) {
      return new RpcFrame(
          RpcFrame.Kind.FLUSH,
          id,
          pack(flush.pid(), flush.generation(), flush.sequence()),
          Payload.EMPTY);
    }
    if (request instanceof DatanodeRequest.Read read) {
      var body =
          pack(read.pid(), read.generation(), read.sequence(), read.offset(), read.lengthBytes());
      if (read.flushed() != null) { // protocol 1.4 ignores the extra bytes
        body =
            ByteBuffer.allocate(body.length + Long.BYTES).put(body).putLong(read.flushed()).array();
      }
      return new RpcFrame(RpcFrame.Kind.READ, id, body, Payload.EMPTY);
    }
    var fields = schema.fields((Record) request);
    fields.put(REQUEST, name(request.getClass()));
    return json(id, request.getClass(), fields);
  }

  /// Decodes a request. Only a write keeps the frame's data.
  ///
  /// @throws ClusterException `INVALID`
  static ClusterRequest<?> request(RpcFrame frame) throws ClusterException {
    var body = ByteBuffer.wrap(frame.body());
    try {
      return switch (frame.kind()) {
        case WRITE ->
            new DatanodeRequest.Write(
                body.getLong(),
                body.getLong(),
                body.getLong(),
                body.getLong(),
                frame.data(),
                body.getLong() != 0);
        case FLUSH -> new DatanodeRequest.Flush(body.getLong(), body.getLong(), body.getLong());
        case READ ->
            new DatanodeRequest.Read(
                body.getLong(),
                body.getLong(),
                body.getLong(),
                body.getLong(),
                (int) body.getLong(),
                body.hasRemaining() ? body.getLong() : null);
        case JSON -> {
          var fields = fields(frame);
          var type = REQUESTS.get(String.valueOf(fields.remove(REQUEST)));
          if (type == null) {
            throw new ClusterException(
                ClusterException.Code.INVALID,
                "a node that runs %s does not support the request"
                    .formatted(SoftwareVersion.CURRENT),
                RemedyAction.UPGRADE_CLUSTER
                    .of()
                    .withInstruction("finish the upgrade with '{command}'"));
          }
          yield (ClusterRequest<?>) bind(fields, frame, type);
        }
        case FAILURE, DONE, DATA, LISTING -> throw decodeError("it is a reply");
      };
    } catch (BufferUnderflowException _) {
      throw decodeError("it is too short");
    }
  }

  static RpcFrame reply(long id, Record reply, WireSchema schema) {
    if (reply instanceof Ack) {
      return new RpcFrame(RpcFrame.Kind.DONE, id, EMPTY, Payload.EMPTY);
    }
    if (reply instanceof DatanodeRequest.DataReply data) {
      return new RpcFrame(RpcFrame.Kind.DATA, id, EMPTY, data.bytes());
    }
    if (reply instanceof FileListingPage page) {
      return new RpcFrame(RpcFrame.Kind.LISTING, id, FileListingCodec.encode(page), Payload.EMPTY);
    }
    return json(id, reply.getClass(), schema.fields(reply));
  }

  /// Decodes the reply to `request`. A data reply becomes an owner of the frame's data.
  ///
  /// @throws ClusterException what the receiver failed with, or `INVALID`
  static Record reply(RpcFrame frame, ClusterRequest<?> request) throws ClusterException {
    var type = REPLIES.get(request.getClass());
    Object reply =
        switch (frame.kind()) {
          case DONE -> Ack.OK;
          case DATA -> new DatanodeRequest.DataReply(frame.data().retain());
          case LISTING -> listing(frame);
          case JSON -> bind(fields(frame), frame, type);
          case FAILURE -> {
            var failure = (Failure) bind(fields(frame), frame, Failure.class);
            throw new ClusterException(
                failure.code(), failure.message(), failure.leader(), failure.remedies());
          }
          case WRITE, FLUSH, READ -> throw decodeError("it is a request");
        };
    if (!type.isInstance(reply)) {
      throw decodeError("the reply type does not match the request");
    }
    return (Record) reply;
  }

  static RpcFrame failure(long id, ClusterException failure) {
    var body =
        new Failure(
            failure.code(),
            failure.problem().detail(),
            failure.leader(),
            failure.problem().remedies());
    return new RpcFrame(RpcFrame.Kind.FAILURE, id, Json.write(body), Payload.EMPTY);
  }

  /// The `R` of a `Request<R>`.
  static final ClassValue<Class<?>> REPLIES =
      new ClassValue<>() {
        @Override
        protected Class<?> computeValue(Class<?> type) {
          var parent = type.getGenericInterfaces()[0];
          return parent instanceof ParameterizedType request
              ? (Class<?>) request.getActualTypeArguments()[0]
              : get((Class<?>) parent);
        }
      };

  /// `DatanodeRequest.PrepareReplicas`
  static String name(Class<?> request) {
    return JsonTypes.schemaName(request.getNestHost()) + "." + JsonTypes.schemaName(request);
  }

  private static FileListingPage listing(RpcFrame frame) throws ClusterException {
    try {
      return FileListingCodec.decode(frame.body());
    } catch (IllegalArgumentException e) {
      throw decodeError(e.getMessage());
    }
  }

  private static byte[] pack(long... numbers) {
    var body = ByteBuffer.allocate(numbers.length * Long.BYTES);
    for (long number : numbers) {
      body.putLong(number);
    }
    return body.array();
  }

  private static RpcFrame json(long id, Class<?> type, Map<String, @Nullable Object> fields) {
    var data =
        dataComponent(type)
            .map(name -> (MemorySegment) fields.remove(name))
            .map(Payload::of)
            .orElse(Payload.EMPTY);
    return new RpcFrame(RpcFrame.Kind.JSON, id, Json.write(fields), data);
  }

  private static Map<Object, @Nullable Object> fields(RpcFrame frame) throws ClusterException {
    try {
      if (Json.read(frame.body()) instanceof Map<?, ?> fields) {
        return new LinkedHashMap<>(fields);
      }
      throw decodeError("it is not a JSON object");
    } catch (InvalidJsonException e) {
      throw decodeError(e.getMessage());
    }
  }

  private static Object bind(Map<Object, @Nullable Object> fields, RpcFrame frame, Class<?> type)
      throws ClusterException {
    dataComponent(type).ifPresent(name -> fields.put(name, frame.data().retain().moveToHeap()));
    try {
      return JsonRecordMapper.fromTree(fields, type);
    } catch (InvalidJsonException e) {
      throw decodeError(e.getMessage());
    }
  }

  private static Optional<String> dataComponent(Class<?> type) {
    return DATA_COMPONENTS.get(type);
  }

  private static final ClassValue<Optional<String>> DATA_COMPONENTS =
      new ClassValue<>() {
        @Override
        protected Optional<String> computeValue(Class<?> type) {
          return Arrays.stream(type.getRecordComponents())
              .filter(component -> component.getType() == MemorySegment.class)
              .map(RecordComponent::getName)
              .findFirst();
        }
      };

  private static ClusterException decodeError(@Nullable String reason) {
    return new ClusterException(
        ClusterException.Code.INVALID,
        "cannot decode a message: %s; check that both nodes run the same version"
            .formatted(reason));
  }
}
