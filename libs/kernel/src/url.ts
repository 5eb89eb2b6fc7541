/** Removes the slashes at the end of a base URL, so that a path can be appended. */
export function trimTrailingSlashes(url: string): string {
  let end = url.length;
  while (url[end - 1] === '/') end -= 1;
  return url.slice(0, end);
}

/**
 * Removes users, passwords and tokens from all URLs in a text, so that it can be displayed. Everything up to the last `@` of a URL is
 * removed, because people often forget to encode `/` and `@` in a password.
 */
export const redactUrls = (text: string): string =>
  text.replace(/([?&]\w*(?:password|token)=)[^&\s]*/gi, '$1…').replace(/:\/\/(?:(?!:\/\/)\S)*@/g, '://');
