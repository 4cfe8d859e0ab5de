package io.lumeo.storage.property;

import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.text.UnitFormat;
import java.util.List;
import java.util.Locale;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/// The syntax and range of a property's values.
///
/// @param <T> their Java type
public sealed interface PropertyType<T> {
  Class<T> valueClass();

  /// Reads a value from text, or from what [#toJson] returns.
  ///
  /// @throws IllegalArgumentException if it is malformed
  T parse(Object given);

  /// Formats a value exactly, as [#parse] reads it.
  String format(T value);

  /// Converts a value to a JSON string, integer or boolean.
  default Object toJson(T value) {
    return format(value);
  }

  default boolean isInRange(T value) {
    return true;
  }

  /// Describes the valid values: `true or false`.
  String syntax();

  /// All valid values; empty if there are too many to list.
  default List<String> choices() {
    return List.of();
  }

  private static IllegalArgumentException malformed(Object given, PropertyType<?> type) {
    return new IllegalArgumentException("expected %s, not '%s'".formatted(type.syntax(), given));
  }

  /// The unit of a [Quantity].
  enum Unit {
    COUNT,
    BYTES,
    BYTES_PER_SECOND,
    SECONDS
  }

  /// A whole number.
  ///
  /// @param zero the word for 0, which is then valid in any range: `none`; or empty
  record Quantity(Unit unit, long min, long max, String zero) implements PropertyType<Long> {
    private static final int MAX_CHOICES = 8;

    @Override
    public Class<Long> valueClass() {
      return Long.class;
    }

    @Override
    public Long parse(Object given) {
      if (given instanceof Long number) {
        return number;
      }
      var text = given.toString();
      if (!zero.isEmpty() && text.equals(zero)) {
        return 0L;
      } else if (unit == Unit.BYTES) {
        return UnitFormat.parseSize(text);
      } else if (unit == Unit.BYTES_PER_SECOND) {
        return UnitFormat.parseRate(text);
      } else if (text.matches("[0-9]{1,18}")) {
        return Long.valueOf(text);
      } else if (unit == Unit.SECONDS && !text.endsWith("ms")) {
        return UnitFormat.parseDuration(text).toSeconds();
      }
      throw malformed(given, this);
    }

    @Override
    public String format(Long value) {
      if (value == 0 && !zero.isEmpty()) {
        return zero;
      }
      return switch (unit) {
        case COUNT -> value.toString();
        case BYTES, BYTES_PER_SECOND -> UnitFormat.formatWithUnit(value);
        case SECONDS -> value + "s";
      };
    }

    @Override
    public Object toJson(Long value) {
      return value;
    }

    @Override
    public boolean isInRange(Long value) {
      return (value >= min && value <= max) || (value == 0 && !zero.isEmpty());
    }

    @Override
    public String syntax() {
      var noun =
          switch (unit) {
            case COUNT -> "a number";
            case BYTES -> "a size";
            case BYTES_PER_SECOND -> "a size per second";
            case SECONDS -> "a time";
          };
      var range = max == Long.MAX_VALUE ? "" : " from %s to %s".formatted(format(min), format(max));
      return noun + range + (zero.isEmpty() ? "" : ", or " + zero);
    }

    @Override
    public List<String> choices() {
      return max > MAX_CHOICES
          ? List.of()
          : LongStream.rangeClosed(0, max).filter(this::isInRange).mapToObj(this::format).toList();
    }
  }

  /// True or false. The words of ZFS and LVM are also read.
  record Flag() implements PropertyType<Boolean> {
    @Override
    public Class<Boolean> valueClass() {
      return Boolean.class;
    }

    @Override
    public Boolean parse(Object given) {
      return switch (given.toString().toLowerCase(Locale.ROOT)) {
        case "true", "on", "yes" -> true;
        case "false", "off", "no" -> false;
        default -> throw malformed(given, this);
      };
    }

    @Override
    public String format(Boolean value) {
      return value.toString();
    }

    @Override
    public Object toJson(Boolean value) {
      return value;
    }

    @Override
    public String syntax() {
      return "true or false";
    }

    @Override
    public List<String> choices() {
      return List.of("false", "true");
    }
  }

  /// A constant of an enum. Case and hyphens are ignored.
  ///
  /// @param <E> the enum
  record Choice<E extends Enum<E>>(Class<E> valueClass) implements PropertyType<E> {
    @Override
    public E parse(Object given) {
      var word = given.toString().replace("-", "");
      return Stream.of(valueClass.getEnumConstants())
          .filter(constant -> constant.name().replace("_", "").equalsIgnoreCase(word))
          .findFirst()
          .orElseThrow(() -> malformed(given, this));
    }

    @Override
    public String format(E value) {
      return JsonRecordMapper.enumName(value);
    }

    @Override
    public String syntax() {
      return "one of " + String.join(", ", choices());
    }

    @Override
    public List<String> choices() {
      return Stream.of(valueClass.getEnumConstants()).map(this::format).toList();
    }
  }

  /// Free text, which the driver validates.
  record Text() implements PropertyType<String> {
    @Override
    public Class<String> valueClass() {
      return String.class;
    }

    @Override
    public String parse(Object given) {
      return given.toString();
    }

    @Override
    public String format(String value) {
      return value;
    }

    @Override
    public String syntax() {
      return "a name";
    }
  }

  /// The type of [ShareAccess].
  record Clients(ShareAccess.Protocol protocol) implements PropertyType<ShareAccess> {
    @Override
    public Class<ShareAccess> valueClass() {
      return ShareAccess.class;
    }

    @Override
    public ShareAccess parse(Object given) {
      var access =
          ShareAccess.parse(protocol, given.toString()).orElseThrow(() -> malformed(given, this));
      if (access.format().length() > ShareAccess.MAX_LENGTH) {
        throw new IllegalArgumentException(
            "the list has more than %d characters; name groups or networks instead"
                .formatted(ShareAccess.MAX_LENGTH));
      }
      return access;
    }

    @Override
    public String format(ShareAccess value) {
      return value.format();
    }

    @Override
    public String syntax() {
      return switch (protocol) {
        case SMB -> "off, on, on:ro, or users and groups such as alice,@staff,bob:ro";
        case NFS -> "off, or addresses such as 10.0.0.0/24,10.0.1.0/24:ro,10.0.2.5:root";
      };
    }
  }

  /// The type of [AutoExtend].
  record Growth() implements PropertyType<AutoExtend> {
    @Override
    public Class<AutoExtend> valueClass() {
      return AutoExtend.class;
    }

    @Override
    public AutoExtend parse(Object given) {
      return AutoExtend.parse(given.toString()).orElseThrow(() -> malformed(given, this));
    }

    @Override
    public String format(AutoExtend value) {
      return value.format();
    }

    @Override
    public boolean isInRange(AutoExtend value) {
      return value.isInRange();
    }

    @Override
    public String syntax() {
      return "off, on, or parts of at:80%,step:20%,max:1T (at 1% to 99%; a step of 1% to 1000%, or a size)";
    }
  }
}
