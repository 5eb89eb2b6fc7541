/** Returns a Markdown text in which only the label remains of each link whose path `isMissing`. Such an image is removed. */
export const unlink = (text, isMissing) =>
  text.replaceAll(/(!?)\[([^[\]]*)\]\(([^\s#()]+)(?:#[^\s()]*)?\)/g, (link, image, label, path) => {
    if (!isMissing(path)) return link;
    return image === '' ? label : '';
  });
