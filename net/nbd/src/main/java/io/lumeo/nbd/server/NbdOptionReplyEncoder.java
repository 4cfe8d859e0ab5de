package io.lumeo.nbd.server;

import io.lumeo.nbd.NbdControlRequest;
import io.lumeo.nbd.NbdExportInfo;
import io.lumeo.nbd.protocol.NbdProtocol;
import io.lumeo.nbd.protocol.NbdStringCodec;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/// Encodes the replies to an NBD handshake option.
final class NbdOptionReplyEncoder {
  private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

  /// Returns the encoded replies and resets the buffer.
  ByteBuffer take() {
    var taken = ByteBuffer.wrap(bytes.toByteArray());
    bytes.reset();
    return taken;
  }

  void ack(int option) {
    reply(option, NbdProtocol.REP_ACK, new byte[0]);
  }

  /// The size in 64 bits, a byte that is 1 for a freeze, and the UUID.
  void control(NbdControlRequest.ControlReply volume) {
    byte[] uuid = NbdStringCodec.encodeTruncated(volume.uuid());
    reply(
        NbdControlRequest.OPTION,
        NbdControlRequest.OPTION,
        ByteBuffer.allocate(Long.BYTES + 1 + uuid.length)
            .putLong(volume.sizeBytes())
            .put((byte) (volume.wantsFreeze() ? 1 : 0))
            .put(uuid)
            .array());
  }

  void error(int option, int error, String message) {
    reply(option, error, NbdStringCodec.encodeTruncated(message));
  }

  void server(int option, NbdExportInfo export) {
    byte[] name = export.name().getBytes(StandardCharsets.UTF_8);
    byte[] description = NbdStringCodec.encodeTruncated(export.description());
    reply(
        option,
        NbdProtocol.REP_SERVER,
        ByteBuffer.allocate(Integer.BYTES + name.length + description.length)
            .putInt(name.length)
            .put(name)
            .put(description)
            .array());
  }

  void metaContext(int option, int id, String name) {
    byte[] text = name.getBytes(StandardCharsets.UTF_8);
    reply(
        option,
        NbdProtocol.REP_META_CONTEXT,
        ByteBuffer.allocate(Integer.BYTES + text.length).putInt(id).put(text).array());
  }

  void infoExport(int option, long sizeBytes, int transmissionFlags) {
    reply(
        option,
        NbdProtocol.REP_INFO,
        ByteBuffer.allocate(Short.BYTES + Long.BYTES + Short.BYTES)
            .putShort((short) NbdProtocol.INFO_EXPORT)
            .putLong(sizeBytes)
            .putShort((short) transmissionFlags)
            .array());
  }

  void infoText(int option, int info, String text) {
    byte[] encoded = NbdStringCodec.encodeTruncated(text);
    reply(
        option,
        NbdProtocol.REP_INFO,
        ByteBuffer.allocate(Short.BYTES + encoded.length)
            .putShort((short) info)
            .put(encoded)
            .array());
  }

  void infoBlockSize(int option, int minimum, int preferred, int maximum) {
    reply(
        option,
        NbdProtocol.REP_INFO,
        ByteBuffer.allocate(Short.BYTES + 3 * Integer.BYTES)
            .putShort((short) NbdProtocol.INFO_BLOCK_SIZE)
            .putInt(minimum)
            .putInt(preferred)
            .putInt(maximum)
            .array());
  }

  /// Encodes the reply to EXPORT_NAME, which has its own format.
  void exportName(long sizeBytes, int transmissionFlags, boolean zeroes) {
    int padding = zeroes ? NbdProtocol.EXPORT_NAME_ZEROES : 0;
    add(
        ByteBuffer.allocate(Long.BYTES + Short.BYTES + padding)
            .putLong(sizeBytes)
            .putShort((short) transmissionFlags)
            .array());
  }

  private void reply(int option, int type, byte[] data) {
    add(
        ByteBuffer.allocate(NbdProtocol.OPTION_REPLY_HEADER_BYTES)
            .putLong(NbdProtocol.OPTION_REPLY_MAGIC)
            .putInt(option)
            .putInt(type)
            .putInt(data.length)
            .array());
    add(data);
  }

  private void add(byte[] more) {
    bytes.writeBytes(more);
  }
}
