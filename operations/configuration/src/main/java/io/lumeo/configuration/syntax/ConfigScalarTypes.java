package io.lumeo.configuration.syntax;

import io.lumeo.alerts.channel.Secret;
import io.lumeo.alerts.channel.SecretSource;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.text.InvalidQuantityException;
import io.lumeo.common.text.UnitFormat;
import io.lumeo.configuration.settings.Glob;
import io.lumeo.policies.CronSchedule;
import io.lumeo.policies.CronSyntaxException;
import io.lumeo.policies.SizeOrPercent;
import java.net.InetAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Pattern;

/// The scalar types of the configuration.
public final class ConfigScalarTypes {
  private static final String ENVIRONMENT = "env:";
  private static final String SIZE_PATTERN =
      "[0-9]+(\\.[0-9]+)? ?([BbSs]|[KMGTPEkmgtpe][iI]?[Bb]?)";
  private static final String DURATION_PATTERN =
      "([0-9]{1,9} ?(ms|sec|min|mo|[smhdwy]|(second|minute|hour|day|week|month|year)s?) ?)+";
  private static final Pattern ENVIRONMENT_NAME = Pattern.compile("[A-Za-z_][A-Za-z0-9_]*");

  public static final ConfigScalarType<Boolean> BOOLEAN =
      ConfigScalarType.of("true or false", YamlNode.Type.BOOLEAN, Map.of(), Boolean::parseBoolean);

  /// A name; also usable as a label, a tag or in a file name.
  public static final ConfigScalarType<String> NAME =
      ConfigScalarType.matching(
          "a name (letters, digits and . _ - +, a letter or digit first)",
          "^[A-Za-z0-9][A-Za-z0-9._+-]{0,62}$");

  /// A permanent id, which snapshots carry in a tag.
  public static final ConfigScalarType<String> ID =
      ConfigScalarType.matching(
          "an id (a-z, digits and . _ -, a letter or digit first)", "^[a-z0-9][a-z0-9._-]{0,62}$");

  public static final ConfigScalarType<Glob> GLOB =
      ConfigScalarType.matching(
          "a name or a pattern with * and ?, without a slash",
          "^[A-Za-z0-9._+*?-]{1,128}$",
          Glob::new);

  /// A pattern that may contain a slash: `vg0/thin`.
  public static final ConfigScalarType<Glob> PATH_GLOB =
      ConfigScalarType.matching(
          "a name such as vg0/data, or a pattern with * and ?",
          "^[A-Za-z0-9._+*?-]{1,128}(/[A-Za-z0-9._+*?-]{1,128})?$",
          Glob::new);

  /// Free text.
  public static final ConfigScalarType<String> TEXT =
      ConfigScalarType.matching("a single line of text", "^[^\\r\\n\\t]{1,500}$");

  public static final ConfigScalarType<Duration> DURATION =
      ConfigScalarType.<Duration>text(
              "a duration such as 100ms, 30s, 5m, 1h30m, 7d or 2w",
              Map.of("pattern", "^" + DURATION_PATTERN + "$"),
              ConfigScalarTypes::duration)
          .withUnit();

  /// A positive duration, or `never`, which is zero.
  public static final ConfigScalarType<Duration> AGE_LIMIT =
      ConfigScalarType.text(
          "a duration such as 30d, or never",
          Map.of("pattern", "^(never|" + DURATION_PATTERN + ")$"),
          ConfigScalarTypes::ageLimit);

  public static final ConfigScalarType<Long> SIZE =
      ConfigScalarType.<Long>text(
              "a size such as 512MiB, 10GiB or 1.5TiB",
              Map.of("pattern", "^" + SIZE_PATTERN + "$"),
              ConfigScalarTypes::size)
          .withUnit();

  /// Bytes per second.
  public static final ConfigScalarType<Long> RATE =
      ConfigScalarType.<Long>text(
              "a rate such as 10MiB or 10MiB/s",
              Map.of("pattern", "^" + SIZE_PATTERN + "(/s)?$"),
              ConfigScalarTypes::rate)
          .withUnit();

  public static final ConfigScalarType<SizeOrPercent> AMOUNT =
      ConfigScalarType.<SizeOrPercent>text(
              "a size such as 10GiB or a percentage such as 20%",
              Map.of("pattern", "^([0-9]{1,4}%|" + SIZE_PATTERN + ")$"),
              text ->
                  text.endsWith("%")
                      ? new SizeOrPercent.Percent(percent(text, 1000))
                      : new SizeOrPercent.Bytes(size(text)))
          .withUnit();

  public static final ConfigScalarType<ZoneId> ZONE =
      ConfigScalarType.text(
          "a time zone such as Europe/Berlin or UTC", Map.of(), ConfigScalarTypes::zone);

  public static final ConfigScalarType<String> SCHEDULE =
      ConfigScalarType.text(
          "a schedule such as daily, 02:30 or '*/15 * * * *'",
          Map.of(),
          ConfigScalarTypes::schedule);

  public static final ConfigScalarType<Instant> TIMESTAMP =
      ConfigScalarType.matching(
          "a timestamp such as 2026-12-24T18:00:00Z",
          "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}(:[0-9]{2})?(Z|[+-][0-9]{2}:[0-9]{2})$",
          ConfigScalarTypes::timestamp);

  /// A file or directory of this machine.
  public static final ConfigScalarType<Path> PATH =
      ConfigScalarType.matching("an absolute path", "^/[^\\x00-\\x1f]*$", ConfigScalarTypes::path);

  /// An SSH destination. It must not start with `-`, which ssh would treat as an option.
  public static final ConfigScalarType<String> SSH_DESTINATION =
      ConfigScalarType.matching(
          "an SSH destination such as backup@db1.example.com or a Host from ssh_config",
          "^(ssh://)?([A-Za-z0-9_][A-Za-z0-9._-]*@)?[A-Za-z0-9\\[][A-Za-z0-9._:%\\]-]*$");

  public static final ConfigScalarType<String> HOST_NAME =
      ConfigScalarType.matching(
          "a host name or address", "^[A-Za-z0-9\\[][A-Za-z0-9.:%\\]_-]{0,252}$");

  /// An IP address, not a host name.
  public static final ConfigScalarType<InetAddress> IP_ADDRESS =
      ConfigScalarType.matching(
          "an address such as 192.0.2.1 or 2001:db8::1",
          "^[0-9A-Fa-f.:]{2,45}$",
          ConfigScalarTypes::ipAddress);

  public static final ConfigScalarType<String> MAIL_ADDRESS =
      ConfigScalarType.matching(
          "a mail address such as ops@example.com",
          "^([A-Za-z0-9.!#$%&'*+/=?^_`{|}~-]+@[A-Za-z0-9.-]+|[^<>\\r\\n]*<[A-Za-z0-9.!#$%&'*+/=?^_`{|}~-]+@[A-Za-z0-9.-]+>)$");

  /// An argument of a command.
  public static final ConfigScalarType<String> ARGUMENT =
      ConfigScalarType.matching("an argument (a string, quoted if necessary)", "^[^\\x00]*$");

  public static final ConfigScalarType<URI> URL =
      ConfigScalarType.text(
          "a URL such as https://example.com/path",
          Map.of("pattern", "^https?://"),
          ConfigScalarTypes::address);

  /// A URL that is itself a credential, or where to read it.
  public static final ConfigScalarType<SecretSource> SECRET_URL =
      ConfigScalarType.<SecretSource>text(
              "a URL such as https://example.com/path, or env:NAME",
              Map.of("pattern", "^(https?://|env:[A-Za-z_][A-Za-z0-9_]*$)"),
              text ->
                  text.startsWith(ENVIRONMENT)
                      ? inEnvironment(text)
                      : new SecretSource.Written(Secret.of(address(text).toString())))
          .asConfidential();

  /// A reference to a secret; literal secrets are rejected.
  public static final ConfigScalarType<SecretSource> SECRET =
      ConfigScalarType.<SecretSource>text(
              "env:NAME for an environment variable (or append 'File' to the key to use a file)",
              Map.of("pattern", "^env:[A-Za-z_][A-Za-z0-9_]*$"),
              ConfigScalarTypes::inEnvironment)
          .asConfidential();

  public static final ConfigScalarType<SecretSource> SECRET_FILE =
      PATH.map(SecretSource.InFile::new);

  /// A pattern that must match the name of some host.
  public static final ConfigScalarType<Glob> HOSTS =
      GLOB.withValidator((glob, yaml, path, context) ->
          context.addReference(
              ConfigParseContext.Namespace.HOST,
              glob.text(),
              glob::matches,
              yaml.position(),
              path));

  private ConfigScalarTypes() {}

  public static ConfigScalarType<Integer> integer(int minimum, int maximum) {
    var schema = new LinkedHashMap<String, Object>();
    schema.put("minimum", minimum);
    schema.put("maximum", maximum);
    var description = "an integer from %d to %d".formatted(minimum, maximum);
    return ConfigScalarType.of(
        description, YamlNode.Type.INTEGER, schema, text -> integer(text, minimum, maximum));
  }

  private static int integer(String text, int minimum, int maximum)
      throws InvalidConfigValueException {
    try {
      var number = Integer.parseInt(text);
      if (number >= minimum && number <= maximum) {
        return number;
      }
    } catch (NumberFormatException e) {
      // An overflow is reported as out of range.
    }
    throw new InvalidConfigValueException("must be between %d and %d".formatted(minimum, maximum));
  }

  public static ConfigScalarType<Integer> percentage(int minimum, int maximum) {
    return ConfigScalarType.<Integer>text(
            "a percentage such as 80%",
            Map.of("pattern", "^[0-9]{1,4}%$"),
            text -> {
              var percent = percent(text, maximum);
              if (percent < minimum) {
                throw new InvalidConfigValueException(
                    "must be between %d%% and %d%%".formatted(minimum, maximum));
              }
              return percent;
            })
        .withUnit();
  }

  private static int percent(String text, int maximum) throws InvalidConfigValueException {
    if (!text.matches("[0-9]{1,4}%")) {
      throw new InvalidConfigValueException("is not an integer percentage such as 80%");
    }
    var percent = Integer.parseInt(text.substring(0, text.length() - 1));
    if (percent > maximum) {
      throw new InvalidConfigValueException("is more than %d%%".formatted(maximum));
    }
    return percent;
  }

  /// The `kind` of one section of a [ConfigTaggedUnionType], which has matched it already.
  public static ConfigScalarType<String> kind(String value) {
    return ConfigScalarType.text("'" + value + "'", Map.of("const", value), text -> text);
  }

  /// One of the constants of an enum, in lower case with `-`.
  public static <E extends Enum<E>> ConfigScalarType<E> oneOf(Class<E> type) {
    var constants = List.of(type.getEnumConstants());
    var choices = constants.stream().map(JsonRecordMapper::enumName).toList();
    var description = "one of " + String.join(", ", choices);
    return ConfigScalarType.text(
        description,
        Map.of("enum", choices),
        text -> {
          if (!choices.contains(text)) {
            throw new InvalidConfigValueException(
                "is not " + description + ConfigErrorText.didYouMean(text, choices).orElse(""));
          }
          return constants.get(choices.indexOf(text));
        });
  }

  /// A duration within bounds, which are given as they are written: `1s`.
  public static ConfigScalarType<Duration> duration(String minimum, String maximum) {
    var min = UnitFormat.parseDuration(minimum);
    var max = UnitFormat.parseDuration(maximum);
    return DURATION.where(
        value -> value.compareTo(min) >= 0 && value.compareTo(max) <= 0,
        "must be between %s and %s".formatted(minimum, maximum));
  }

  /// Declares a name that others refer to.
  public static ConfigScalarType<String> declaration(
      ConfigParseContext.Namespace names, ConfigScalarType<String> form) {
    return form.withValidator(
        (name, yaml, path, context) -> context.declare(names, name, yaml.position(), path));
  }

  /// Refers to a name.
  public static ConfigScalarType<String> reference(ConfigParseContext.Namespace names) {
    return NAME.withValidator((name, yaml, path, context) ->
        context.addReference(names, name, name::equals, yaml.position(), path));
  }

  /// Parses a duration.
  public static Duration duration(String text) throws InvalidConfigValueException {
    return quantity(text, UnitFormat::parseDuration);
  }

  private static Duration ageLimit(String text) throws InvalidConfigValueException {
    if (text.equals("never")) {
      return Duration.ZERO;
    }
    var age = duration(text);
    if (age.toSeconds() == 0) {
      throw new InvalidConfigValueException("is not a duration such as 30d, or never");
    }
    return age;
  }

  /// Parses a size into bytes. It needs a unit.
  public static long size(String text) throws InvalidConfigValueException {
    return quantity(text, UnitFormat::parseSize);
  }

  /// Parses bytes per second. They need a unit.
  public static long rate(String text) throws InvalidConfigValueException {
    return quantity(text, UnitFormat::parseRate);
  }

  private static <T> T quantity(String text, Function<String, T> parser)
      throws InvalidConfigValueException {
    if (text.matches("[0-9.]+")) {
      throw new InvalidConfigValueException("has no unit");
    }
    try {
      return parser.apply(text);
    } catch (InvalidQuantityException e) {
      throw new InvalidConfigValueException(e.problem());
    }
  }

  /// Keeps the text, since `H` cannot be resolved before the owner is known.
  private static String schedule(String text) throws InvalidConfigValueException {
    try {
      return CronSchedule.parse(text).toString();
    } catch (CronSyntaxException e) {
      // The error quotes part of the text, which in a URL may be a password.
      var problem = ConfigErrorText.mayHoldSecret(text) ? "it looks like a URL" : e.problem();
      throw new InvalidConfigValueException("is not a valid schedule: " + problem, e.column() - 1);
    }
  }

  private static InetAddress ipAddress(String text) throws InvalidConfigValueException {
    try {
      return InetAddress.ofLiteral(text);
    } catch (IllegalArgumentException e) {
      throw new InvalidConfigValueException("is not an address such as 192.0.2.1 or 2001:db8::1");
    }
  }

  private static ZoneId zone(String text) throws InvalidConfigValueException {
    // A machine whose TZ is a POSIX rule has only an offset.
    if (ZoneId.getAvailableZoneIds().contains(text)
        || text.matches("GMT[+-](0\\d|1[0-4]):[0-5]\\d")) {
      return ZoneId.of(text);
    }
    var hint = ConfigErrorText.didYouMean(text, ZoneId.getAvailableZoneIds());
    throw new InvalidConfigValueException(
        "is not an IANA time zone" + hint.orElse(", such as Europe/Berlin or UTC"));
  }

  private static Instant timestamp(String text) throws InvalidConfigValueException {
    try {
      return OffsetDateTime.parse(text).toInstant();
    } catch (DateTimeException e) {
      throw new InvalidConfigValueException("is not a valid date and time");
    }
  }

  private static Path path(String text) throws InvalidConfigValueException {
    var path = Path.of(text);
    if (!path.normalize().equals(path)) {
      throw new InvalidConfigValueException("must not contain . or .. components");
    }
    return path;
  }

  private static URI address(String text) throws InvalidConfigValueException {
    try {
      var address = new URI(text);
      var scheme = String.valueOf(address.getScheme());
      if (!scheme.equals("https") && !scheme.equals("http")) {
        throw new InvalidConfigValueException("must start with https:// or http://");
      }
      if (address.getHost() == null) {
        throw new InvalidConfigValueException("has no host");
      }
      if (address.getRawUserInfo() != null) {
        throw new InvalidConfigValueException(
            "must not contain a user or password; use the dedicated keys");
      }
      return address;
    } catch (URISyntaxException e) {
      throw new InvalidConfigValueException("is not a valid URL", Math.max(0, e.getIndex()));
    }
  }

  private static SecretSource inEnvironment(String text) throws InvalidConfigValueException {
    var name = text.startsWith(ENVIRONMENT) ? text.substring(ENVIRONMENT.length()) : "";
    if (!ENVIRONMENT_NAME.matcher(name).matches()) {
      throw new InvalidConfigValueException(
          "must not be a literal secret; use env:NAME, or append 'File' to the key and"
              + " specify a file that only its owner can read");
    }
    return new SecretSource.InEnvironment(name);
  }
}
