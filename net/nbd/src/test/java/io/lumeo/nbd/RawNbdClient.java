package io.lumeo.nbd;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.nbd.protocol.NbdCommand;
import io.lumeo.nbd.protocol.NbdProtocol;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.SocketChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;

/// A byte-level NBD client with which tests can send valid or invalid messages.
public final class RawNbdClient implements AutoCloseable {
  static final int FIXED_NO_ZEROES = 3;

  private final SocketChannel channel;
  private ReadableByteChannel input;
  private WritableByteChannel output;

  public record OptionReply(int option, int type, ByteBuffer data) {
    public String text() {
      return StandardCharsets.UTF_8.decode(data.duplicate()).toString();
    }
  }

  /// A simple reply, without the bytes that follow one to a READ.
  public record SimpleReply(int error, long cookie) {}

  public record Chunk(int flags, int type, long cookie, ByteBuffer payload) {
    public boolean done() {
      return (flags & 1) != 0;
    }

    public ByteBuffer body() {
      return payload.duplicate();
    }

    /// The data of a data chunk.
    public byte[] data() {
      byte[] data = new byte[payload.remaining() - 8];
      payload.get(8, data);
      return data;
    }

    /// The error of an error chunk.
    public int error() {
      assertThat(type & 0x8000).as("chunk type %x is an error", type).isNotZero();
      return body().getInt();
    }

    public String message() {
      return StandardCharsets.UTF_8.decode(payload.slice(6, payload.getShort(4))).toString();
    }
  }

  public RawNbdClient(SocketAddress address) throws IOException {
    this.channel = SocketChannel.open(address);
    input = channel;
    output = channel;
  }

  /// Starts TLS with the JDK's own socket, which shares no code with the server's stream.
  public SSLSocket startTls(SSLContext context, String protocol) throws IOException {
    assertThat(option(NbdProtocol.OPT_STARTTLS).getLast().type()).isEqualTo(NbdProtocol.REP_ACK);
    var socket =
        (SSLSocket)
            context
                .getSocketFactory()
                .createSocket(channel.socket(), "127.0.0.1", channel.socket().getPort(), true);
    socket.setEnabledProtocols(new String[] {protocol});
    socket.startHandshake();
    input = Channels.newChannel(socket.getInputStream());
    output = Channels.newChannel(socket.getOutputStream());
    return socket;
  }

  /// Connects and gets through the first exchange as a modern client.
  public static RawNbdClient negotiating(SocketAddress address) throws IOException {
    var client = new RawNbdClient(address);
    client.greet(FIXED_NO_ZEROES);
    return client;
  }

  /// Connects and chooses an export, without extensions.
  public static RawNbdClient simple(SocketAddress address, String export) throws IOException {
    var client = negotiating(address);
    client.go(export);
    return client;
  }

  /// Connects and chooses an export, with structured replies and `base:allocation`.
  public static RawNbdClient structured(SocketAddress address, String export) throws IOException {
    var client = negotiating(address);
    client.option(NbdProtocol.OPT_STRUCTURED_REPLY);
    client.option(NbdProtocol.OPT_SET_META_CONTEXT, contexts(export, NbdProtocol.BASE_ALLOCATION));
    client.go(export);
    return client;
  }

  public ByteBuffer greet(int clientFlags) throws IOException {
    var greeting = receive(18);
    send(ByteBuffer.allocate(4).putInt(clientFlags));
    return greeting;
  }

  public List<OptionReply> go(String export) throws IOException {
    var replies = option(NbdProtocol.OPT_GO, info(export));
    assertThat(replies.getLast().type()).isEqualTo(NbdProtocol.REP_ACK);
    return replies;
  }

  /// Sends an option and returns all its replies.
  public List<OptionReply> option(int option, byte... data) throws IOException {
    sendOption(option, data);
    var replies = new ArrayList<OptionReply>();
    do {
      replies.add(optionReply());
    } while (replies.getLast().type() > NbdProtocol.REP_ACK);
    return replies;
  }

  public void sendOption(int option, byte... data) throws IOException {
    send(
        ByteBuffer.allocate(16 + data.length)
            .putLong(NbdProtocol.IHAVEOPT)
            .putInt(option)
            .putInt(data.length)
            .put(data));
  }

  public OptionReply optionReply() throws IOException {
    var header = receive(20);
    assertThat(header.getLong()).isEqualTo(NbdProtocol.OPTION_REPLY_MAGIC);
    int option = header.getInt();
    int type = header.getInt();
    return new OptionReply(option, type, receive(header.getInt()));
  }

  public void request(NbdCommand command, int flags, long cookie, long offset, long lengthBytes)
      throws IOException {
    request(command.type(), flags, cookie, offset, lengthBytes, new byte[0]);
  }

  public void write(int flags, long cookie, long offset, byte... payload) throws IOException {
    request(1, flags, cookie, offset, payload.length, payload);
  }

  public void request(
      int type, int flags, long cookie, long offset, long lengthBytes, byte[] payload)
      throws IOException {
    send(requestBytes(type, flags, cookie, offset, lengthBytes, payload));
  }

  public static ByteBuffer requestBytes(
      int type, int flags, long cookie, long offset, long lengthBytes, byte... payload) {
    return ByteBuffer.allocate(28 + payload.length)
        .putInt(0x25609513)
        .putShort((short) flags)
        .putShort((short) type)
        .putLong(cookie)
        .putLong(offset)
        .putInt((int) lengthBytes)
        .put(payload);
  }

  public SimpleReply simpleReply() throws IOException {
    var bytes = receive(16);
    assertThat(bytes.getInt()).isEqualTo(0x67446698);
    return new SimpleReply(bytes.getInt(), bytes.getLong());
  }

  public Chunk chunk() throws IOException {
    var bytes = receive(20);
    assertThat(bytes.getInt()).isEqualTo(0x668e33ef);
    int flags = Short.toUnsignedInt(bytes.getShort());
    int type = Short.toUnsignedInt(bytes.getShort());
    long cookie = bytes.getLong();
    return new Chunk(flags, type, cookie, receive(bytes.getInt()));
  }

  /// Reads chunks up to and including the last of a reply.
  public List<Chunk> chunks() throws IOException {
    var chunks = new ArrayList<Chunk>();
    do {
      chunks.add(chunk());
    } while (!chunks.getLast().done());
    return chunks;
  }

  public void send(ByteBuffer bytes) throws IOException {
    bytes.flip();
    while (bytes.hasRemaining()) {
      output.write(bytes);
    }
  }

  public ByteBuffer receive(int lengthBytes) throws IOException {
    var bytes = ByteBuffer.allocate(lengthBytes);
    while (bytes.hasRemaining()) {
      if (input.read(bytes) < 0) {
        throw new EOFException("the server hung up after %d bytes".formatted(bytes.position()));
      }
    }
    return bytes.flip();
  }

  /// Asserts that the server sends nothing more and closes the connection.
  public void assertDisconnected() throws IOException {
    try {
      assertThat(input.read(ByteBuffer.allocate(1))).isEqualTo(-1);
    } catch (IOException e) {
      assertThat(e).hasMessageContaining("reset");
    }
  }

  /// Prevents the kernel from growing this client's receive buffer.
  void fixReceiveBuffer(int sizeBytes) throws IOException {
    channel.setOption(StandardSocketOptions.SO_RCVBUF, sizeBytes);
  }

  /// Tells the server that nothing more will be sent.
  void shutdownOutput() throws IOException {
    channel.shutdownOutput();
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }

  /// The data of INFO and GO.
  public static byte[] info(String export, int... wishes) {
    byte[] name = export.getBytes(StandardCharsets.UTF_8);
    var data = ByteBuffer.allocate(4 + name.length + 2 + 2 * wishes.length);
    data.putInt(name.length).put(name).putShort((short) wishes.length);
    for (int wish : wishes) {
      data.putShort((short) wish);
    }
    return data.array();
  }

  /// The data of LIST_META_CONTEXT and SET_META_CONTEXT.
  public static byte[] contexts(String export, String... queries) {
    byte[] name = export.getBytes(StandardCharsets.UTF_8);
    var data = ByteBuffer.allocate(8 + name.length + 4096);
    data.putInt(name.length).put(name).putInt(queries.length);
    for (var query : queries) {
      byte[] text = query.getBytes(StandardCharsets.UTF_8);
      data.putInt(text.length).put(text);
    }
    byte[] bytes = new byte[data.position()];
    data.flip().get(bytes);
    return bytes;
  }
}
