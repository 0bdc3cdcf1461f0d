// The line endings of a text in the editor, which breaks lines only at LF. If all lines end with CRLF, it gets them
// with LF, and each line gets CRLF back. In any other text, a carriage return is a character like every other.

export const hasBareLineFeed = (text: string): boolean => /(?<!\r)\n/.test(text);

export const usesCrlf = (text: string): boolean => text.includes('\r\n') && !hasBareLineFeed(text);

export const withLf = (text: string): string => text.replaceAll('\r\n', '\n');

export const withCrlf = (text: string): string => text.replaceAll('\n', '\r\n');
