package io.lumeo.lvm.transfer;

import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;

/// Splits the XML output of a thin-provisioning tool into tags as it arrives, in constant memory.
abstract class XmlTagChannel implements WritableByteChannel {
  private static final int MAX_TAG_LENGTH = 4096;

  private final StringBuilder tag = new StringBuilder();

  /// Receives one tag with its angle brackets.
  abstract void onTag(String tag);

  @Override
  public int write(ByteBuffer text) {
    int length = text.remaining();
    while (text.hasRemaining()) {
      accept((char) text.get());
    }
    return length;
  }

  final void accept(char next) {
    if (next == '<') {
      tag.setLength(0);
    }
    if (tag.length() < MAX_TAG_LENGTH) {
      tag.append(next);
    }
    if (next == '>') {
      onTag(tag.toString());
    }
  }

  @Override
  public boolean isOpen() {
    return true;
  }

  @Override
  public void close() {}

  /// Returns a numeric attribute of a tag.
  static long attribute(String tag, String name) {
    var prefix = " " + name + "=\"";
    int begin = tag.indexOf(prefix) + prefix.length();
    return Long.parseLong(tag, begin, tag.indexOf('"', begin), 10);
  }
}
