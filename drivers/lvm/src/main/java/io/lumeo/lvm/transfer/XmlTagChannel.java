package io.lumeo.lvm.transfer;

import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;

/// Splits the XML output of a thin-provisioning tool into tags as it arrives, in constant memory.
abstract class XmlTagChannel implements WritableByteChannel {
  private static final int LONGEST_TAG = 4096;

  private final StringBuilder tag = new StringBuilder();

  /// Receives one tag with its angle brackets.
  abstract void read(String tag);

  @Override
  public int write(ByteBuffer text) {
    int length = text.remaining();
    while (text.hasRemaining()) {
      take((char) text.get());
    }
    return length;
  }

  final void take(char next) {
    if (next == '<') {
      tag.setLength(0);
    }
    if (tag.length() < LONGEST_TAG) {
      tag.append(next);
    }
    if (next == '>') {
      read(tag.toString());
    }
  }

  @Override
  public boolean isOpen() {
    return true;
  }

  @Override
  public void close() {}
}
