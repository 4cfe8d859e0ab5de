package io.lumeo.host;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.lumeo.block.StorageException;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.host.share.MountRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The messages between [AttachmentHelperClient] and [AttachmentHelperServer]. Each is a big-endian
/// 32-bit length followed by JSON. A connection has one request. After a freeze, the client shuts
/// down its output, and a second reply reports the thaw.
final class AttachmentHelperProtocol {
  private static final int MAX_REQUEST_BYTES = 4096;
  private static final int MAX_REPLY_BYTES = 64 << 20;

  enum Operation {
    LIST,
    FREEZE,
    GROW_DEVICE,
    GROW_FILE_SYSTEM,
    TRIM,
    MOUNT
  }

  /// @param mount only for [Operation#MOUNT], which has no ID
  record Request(
      Operation operation,
      String id,
      long sizeBytes,
      @JsonInclude(NON_NULL) @Nullable MountRequest mount) {
    Request(Operation operation, String id, long sizeBytes) {
      this(operation, id, sizeBytes, null);
    }
  }

  /// @param isUnsupported true if the error is that the operation can never work; or null
  record Reply(
      List<AttachmentStatus> attachments,
      @Nullable String error,
      @JsonInclude(NON_NULL) @Nullable Boolean isUnsupported) {
    static final Reply DONE = new Reply(List.of(), null, null);
  }

  private AttachmentHelperProtocol() {}

  static void write(SocketChannel channel, Record message) throws IOException {
    var json = Json.write(message);
    channel.write(
        ByteBuffer.allocate(Integer.BYTES + json.length).putInt(json.length).put(json).flip());
  }

  static Request readRequest(SocketChannel channel) throws IOException {
    return read(channel, MAX_REQUEST_BYTES, Request.class);
  }

  /// @throws IOException also if the reply is an error
  static Reply readReply(SocketChannel channel) throws IOException {
    var reply = read(channel, MAX_REPLY_BYTES, Reply.class);
    if (reply.error() != null) {
      throw Boolean.TRUE.equals(reply.isUnsupported())
          ? new StorageException.Unsupported(reply.error())
          : new IOException(reply.error());
    }
    return reply;
  }

  private static <T> T read(SocketChannel channel, int maxBytes, Class<T> type) throws IOException {
    var in = Channels.newInputStream(channel);
    var header = in.readNBytes(Integer.BYTES);
    int length = header.length < Integer.BYTES ? -1 : ByteBuffer.wrap(header).getInt();
    if (length < 0 || length > maxBytes) {
      throw new IOException(
          "the connection to the root helper broke; see 'systemctl status lumeo-helper'");
    }
    return JsonRecordMapper.fromTreeOfAnyRelease(Json.read(in.readNBytes(length)), type);
  }
}
