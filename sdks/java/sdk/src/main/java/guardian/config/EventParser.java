package guardian.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Parses Server-Sent Events from bytes that may be split anywhere. */
final class EventParser {
  record Event(String name, byte[] data, String id) {}

  private static final int EVENT_BYTES_MAX = 16 << 20;
  private static final byte[] DATA = "data:".getBytes(UTF_8);

  // Both are replaced after use, because a reset would keep the memory of the largest event.
  private ByteArrayOutputStream line = new ByteArrayOutputStream();
  private ByteArrayOutputStream data = new ByteArrayOutputStream();
  private String name = "";
  private String id;
  private byte previous;

  /** Returns the events that these bytes complete. */
  List<Event> feed(byte[] chunk) throws IOException {
    var events = new ArrayList<Event>();
    int start = 0;
    for (int at = 0; at < chunk.length; previous = chunk[at++]) {
      if (chunk[at] == '\n' && previous == '\r') {
        start = at + 1;
      } else if (chunk[at] == '\n' || chunk[at] == '\r') {
        line.write(chunk, start, at - start);
        start = at + 1;
        byte[] complete = line.toByteArray();
        line = new ByteArrayOutputStream();
        takeLine(complete, events);
      }
    }
    line.write(chunk, start, chunk.length - start);
    if (line.size() + data.size() > EVENT_BYTES_MAX) {
      throw new IOException("an event is too long");
    }
    return events;
  }

  private void takeLine(byte[] bytes, List<Event> events) {
    int valueStart = DATA.length;
    if (bytes.length >= valueStart && Arrays.equals(bytes, 0, valueStart, DATA, 0, valueStart)) {
      data.write('\n');
      data.write(bytes, valueStart, bytes.length - valueStart);
      return;
    }

    String text = new String(bytes, UTF_8);
    if (text.startsWith("event:")) {
      name = value(text);
    } else if (text.startsWith("id:")) {
      id = value(text);
    } else if (text.isEmpty()) {
      events.add(new Event(name, data.toByteArray(), id));
      data = new ByteArrayOutputStream();
      name = "";
      id = null;
    }
  }

  private static String value(String line) {
    return line.substring(line.indexOf(':') + 1).strip();
  }
}
