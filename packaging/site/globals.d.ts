// What lunr.js and sections.js define for the scripts of search.html. Only the lint reads this file.
declare const lunr: any;
declare const SECTIONS: {location: string, page: string, kind: string, parents: string[], title: string,
                         passages: string[], code: string, links: string[]}[];
